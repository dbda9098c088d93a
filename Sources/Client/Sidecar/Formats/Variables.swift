import ConfigModel
package import ConfigSyncClient
import Foundation

/// Keys as variables of an environment: `pool/max-size` is `POOL_MAX_SIZE`.
package struct Variables: Sendable {
  /// Variables that decide which code a program runs. A key of such a name is seldom meant for that.
  private static let reserved: Set<String> = [
    "PATH", "HOME", "IFS", "BASH_ENV", "SHELLOPTS", "PS4",
  ]

  private var all: [(name: String, key: String, value: String)] = []

  /// - Parameters:
  ///   - prefix: the beginning of all keys, which is not part of the names.
  ///   - start: a text before each name.
  /// - Throws: `ConfigRejection` if two keys would have one name, or a value is no text.
  package init(
    _ items: [(key: String, value: [UInt8])], below prefix: String, start: String = ""
  ) throws(ConfigRejection) {
    var keys: [String: String] = [:]
    for (key, bytes) in items {
      let name = Variables.name(of: key, below: prefix, start: start)
      if let other = keys.updateValue(key, forKey: name) {
        throw ConfigRejection(
          "'\(other)' and '\(key)' would both be the variable \(name): choose fewer keys by --prefix"
        )
      }
      guard !bytes.contains(0), let value = String(validating: bytes, as: UTF8.self) else {
        throw ConfigRejection("a variable can't hold bytes that are no text", key: key)
      }
      all.append((name, key, value))
    }
  }

  package init(_ keys: ConfigKeys, start: String = "") throws(ConfigRejection) {
    try self.init(
      keys.sorted.map { (keys.prefix + $0, $1.bytes) }, below: keys.prefix, start: start)
  }

  /// Assignments for a shell, a line for each variable.
  package var script: String { all.map { "\($0.name)=\(Quoting.shell($0.value))\n" }.joined() }

  /// - Throws: `ConfigRejection` if a variable would replace one of the system.
  func checkNames() throws(ConfigRejection) {
    for (name, key, _) in all where Variables.reserved.contains(name) || name.hasPrefix("LD_") {
      throw ConfigRejection(
        "it would replace the system's variable \(name): use --variable-prefix of exec or render",
        key: key)
    }
  }

  /// Returns the variables for a program.
  ///
  /// - Throws: `ConfigRejection` for a reserved name, and for more than the system would pass on.
  package func environment() throws(ConfigRejection) -> [String: String] {
    try checkNames()
    var total = 0
    for (name, key, value) in all {
      let size = name.utf8.count + 1 + value.utf8.count
      // The system counts the end of each text, and the pointer to it.
      total += size + 1 + MemoryLayout<Int>.size
      guard size <= SidecarLimits.variableBytes, total <= SidecarLimits.environmentBytes else {
        throw ConfigRejection(
          "a variable holds \(SidecarLimits.variableBytes) bytes, and all together "
            + "\(SidecarLimits.environmentBytes): use 'configsync render'", key: key)
      }
    }
    return Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0.value) })
  }

  private static func name(of key: String, below prefix: String, start: String) -> String {
    var rest = key.dropFirst(prefix.count).drop { $0 == "/" }
    if rest.isEmpty { rest = key.split(separator: "/").last ?? "_" }
    let name = (start + rest.uppercased()).map {
      $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_"
    }
    return (name.first?.isNumber == true ? "_" : "") + String(name)
  }
}
