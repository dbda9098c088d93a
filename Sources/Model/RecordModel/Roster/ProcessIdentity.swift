/// The identity of a library's process. Its followers share it, and no name can merge it with another process.
///
/// It is encoded as `ID`, `ID:SERVER` or `ID:`, in hexadecimal digits.
package struct ProcessIdentity: Hashable, Sendable, Codable {
  package enum Role: Hashable, Sendable {
    /// The process is its own server, whatever has started it.
    case server
    /// A worker that has inherited the ID of its server.
    case worker(of: Int64)
    /// A worker whose server is known only by its draw and program.
    case sibling
  }

  package let id: Int64
  package let role: Role

  package init(id: Int64, role: Role) {
    self.id = id
    self.role = role
  }

  package var isWorker: Bool { role != .server }

  var text: String {
    func digits(_ number: Int64) -> String { String(UInt64(bitPattern: number), radix: 16) }
    return switch role {
    case .server: digits(id)
    case .worker(let server): digits(id) + ":" + digits(server)
    case .sibling: digits(id) + ":"
    }
  }

  init(text: String, from decoder: any Decoder) throws {
    let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
    func number(_ digits: Substring) throws -> Int64 {
      Int64(bitPattern: try Draw(digits: String(digits), from: decoder).value)
    }
    id = try number(parts[0])
    role =
      parts.count == 1 ? .server : parts[1].isEmpty ? .sibling : .worker(of: try number(parts[1]))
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
}

extension RecentInstance {
  package var qualifiedName: InstanceName { InstanceName(name, program: program) }
}
