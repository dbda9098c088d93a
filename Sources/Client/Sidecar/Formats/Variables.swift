package import ConfigSyncClient
import Foundation
import RecordModel

/// Keys as variables of an environment: `pool/max-size` is `POOL_MAX_SIZE`.
package struct Variables: Sendable, Equatable {
  /// An environment variable and the key that it comes from.
  package struct Variable: Sendable, Equatable {
    package var name: String
    package var key: String
    package var bytes: [UInt8]

    /// The value as a string. It is exact if the variables hold `Values.text`.
    package var value: String { String(decoding: bytes, as: UTF8.self) }
  }

  /// The values that are accepted. NUL never is.
  package enum Values: Sendable {
    /// Only UTF-8.
    case text
    case bytes
  }

  /// Variables that decide which code a program runs. A key of such a name is seldom meant for that.
  private static let reserved: Set<String> = [
    "PATH", "HOME", "IFS", "BASH_ENV", "SHELLOPTS", "PS4",
  ]

  /// The variables, in the order of their keys.
  package private(set) var all: [Variable] = []

  /// - Parameter prefix: the beginning of all keys, which is not part of the names.
  /// - Throws: `ConfigRejection` if two keys would have one name, or a value is not accepted.
  package init(
    _ items: [(key: String, value: [UInt8])], below prefix: String, naming: Naming = Naming(),
    holding values: Values = .text
  ) throws(ConfigRejection) {
    var keys: [String: String] = [:]
    for (key, bytes) in items {
      let name: String = naming.name(of: key, below: prefix)
      if let other = keys.updateValue(key, forKey: name) {
        throw ConfigRejection(
          "'\(other)' and '\(key)' would both become the environment variable \(name): "
            + naming.advice(toSeparate: other, from: key, below: prefix))
      }
      guard !bytes.contains(0), values == .bytes || String(validating: bytes, as: UTF8.self) != nil
      else {
        throw ConfigRejection(
          values == .bytes
            ? "an environment variable can't contain a NUL byte"
            : "an environment variable can't contain binary data", key: key)
      }
      all.append(Variable(name: name, key: key, bytes: bytes))
    }
  }

  /// A key `own` counts if there is no key below it, and is named by its last segment. A null is empty.
  package init(
    _ keys: ConfigKeys, naming: Naming = Naming(), holding values: Values = .text
  ) throws(ConfigRejection) {
    var items: [(key: String, value: [UInt8])] = keys.sorted.map { (keys.prefix + $0, $1.bytes) }
    if items.isEmpty, let own: ConfigKeys.Entry = keys.own { items = [(keys.ownKey, own.bytes)] }
    try self.init(items, below: keys.prefix, naming: naming, holding: values)
  }

  /// Assignments for a shell, a line for each variable.
  package var script: String { String(decoding: scriptBytes, as: UTF8.self) }

  /// The bytes of `script`, which are also exact for values that are not UTF-8.
  package var scriptBytes: [UInt8] {
    all.flatMap { variable -> [UInt8] in
      // Each byte is quoted as the scalar of its number.
      let scalars = String.UnicodeScalarView(variable.bytes.map { Unicode.Scalar($0) })
      let line: String = "\(variable.name)=\(Quoting.shell(String(scalars)))\n"
      return line.unicodeScalars.map { UInt8($0.value) }
    }
  }

  /// - Throws: `ConfigRejection` if a variable would replace one of the system.
  func checkNames() throws(ConfigRejection) {
    for variable in all
    where Variables.reserved.contains(variable.name) || variable.name.hasPrefix("LD_") {
      throw ConfigRejection(
        """
        it would override the system environment variable \(variable.name): use --variable-prefix \
        with exec or render
        """,
        key: variable.key)
    }
  }

  /// Returns the variables for a program.
  ///
  /// - Throws: `ConfigRejection` for a reserved name, and for more than the system would pass on.
  package func environment() throws(ConfigRejection) -> [String: [UInt8]] {
    try checkNames()
    var total = 0
    for variable in all {
      let size = variable.name.utf8.count + 1 + variable.bytes.count
      // The system counts the end of each text, and the pointer to it.
      total += size + 1 + MemoryLayout<Int>.size
      guard size <= SidecarLimits.variableBytes, total <= SidecarLimits.environmentBytes else {
        throw ConfigRejection(
          "environment variables are limited to \(SidecarLimits.variableBytes) bytes each, "
            + "and \(SidecarLimits.environmentBytes) in total: use 'configsync render'",
          key: variable.key)
      }
    }
    return Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0.bytes) })
  }
}
