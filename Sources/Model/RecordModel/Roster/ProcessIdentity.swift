/// The identity of a library's process. Its followers share it, and no name can merge it with another process.
///
/// It is encoded as `ID`, or for a worker as `ID:`, in hexadecimal digits. Readers ignore the rest after the colon.
package struct ProcessIdentity: Hashable, Sendable, Codable {
  package let id: Int64
  /// True if a server has started the process, and replaces it as a matter of routine.
  package let isWorker: Bool

  package init(id: Int64, isWorker: Bool) {
    self.id = id
    self.isWorker = isWorker
  }

  var text: String { String(UInt64(bitPattern: id), radix: 16) + (isWorker ? ":" : "") }

  init(text: String, from decoder: any Decoder) throws {
    let digits = String(text.prefix { $0 != ":" })
    id = Int64(bitPattern: try Draw(digits: digits, from: decoder).value)
    isWorker = digits.utf8.count < text.utf8.count
  }

  package init(from decoder: any Decoder) throws {
    try self.init(text: decoder.singleValueContainer().decode(String.self), from: decoder)
  }

  package func encode(to encoder: any Encoder) throws {
    var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
    try container.encode(text)
  }
}

/// The key by which records, roster entries and markers match. The containers of a pod may have the same name.
package struct InstanceName: Hashable, Sendable {
  package let name: String
  package let program: ProgramTag?

  package init(_ name: String, program: ProgramTag?) {
    self.name = name
    self.program = program
  }
}

extension ConsumerRecord {
  package var qualifiedName: InstanceName { InstanceName(instance, program: program) }

  /// The key that all processes of an instance share. The draw is the hash of the name without its PID.
  var sharedName: InstanceName {
    InstanceName(canary?.draw.digits ?? (process == nil ? instance : stableName), program: program)
  }
}

extension RecentInstance {
  package var qualifiedName: InstanceName { InstanceName(name, program: program) }
}
