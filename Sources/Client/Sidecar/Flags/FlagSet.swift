package import ConfigSyncClient
import JSONSchema
import RecordModel

/// The feature flags of all files below a prefix.
package struct FlagSet: Sendable {
  /// The reasons why single flags can't be evaluated. As flagd does, the server still sends such a
  /// flag, and the provider reports an error only for that one.
  package private(set) var warnings: [String] = []
  /// The flags, sorted by name. Among those of one name, the one to prefer comes first.
  private let flags: [FlagCatalog.Flag]
  /// The index of each file, by its key without the prefix.
  private var files: [ExactText: Int] = [:]
  private var whole: String = ""

  /// - Throws: `ConfigRejection` for a file that a provider could not load, and for a secret.
  package init(_ keys: ConfigKeys) throws {
    let stored: [StoredFlagFile] = try StoredFlagFile.all(in: keys)
    let catalog: FlagCatalog = FlagCatalog(
      stored.map { FlagFile($0.value, segments: ConfigPath.segments(of: $0.name)) },
      byteLimit: FlagLimits.bytes)
    for (index, problem) in catalog.problems where problem.kind != .distant {
      let path: [String] = [stored[index].name].filter { !$0.isEmpty } + problem.path
      let key: String = keys.prefix + path.joined(separator: "/")
      guard problem.kind == .unevaluable else { throw ConfigRejection(problem.message, key: key) }
      if warnings.count < SidecarLimits.flagWarnings {
        warnings.append("\(key): \(problem.message)")
      }
    }
    if let (flag, first) = catalog.duplicates().first {
      throw ConfigRejection(
        "'\(stored[first.file].name)' also defines the flag '\(flag.name)' in the same flag set",
        key: keys.prefix + stored[flag.file].name)
    }
    // flagd sends the flag of the last set by name. A flag without a set comes before all of them.
    flags = catalog.flags.sorted { left, right in
      guard left.name == right.name else { return left.name < right.name }
      return right.set != "" && (left.set == "" || left.set > right.set)
    }
    for (index, file) in stored.enumerated() { files[ExactText(file.name)] = index }
    whole = FlagSet.json(of: flags)
  }

  /// Returns the flags that a provider asks for, in flagd's format; nil if the selector names no file.
  ///
  /// - Parameter selector: empty for all flags, `flagSetId=ID`, or the name of a file, alone or after `source=`.
  func json(selector: String) -> String? {
    guard !selector.isEmpty else { return whole }
    if let id: String = FlagSet.value(of: "flagSetId", in: selector) {
      return FlagSet.json(of: flags.filter { $0.set == ExactText(id) })
    }
    let name: String = FlagSet.value(of: "source", in: selector) ?? selector
    // The key of a structured file lacks the file's extension.
    let isStructured: Bool = [".json", ".yaml", ".yml"].contains { name.hasSuffix($0) }
    let stem: String = isStructured ? ConfigPath.stem(of: name) : name
    guard let file: Int = files[ExactText(name)] ?? files[ExactText(stem)] else { return nil }
    return FlagSet.json(of: flags.filter { $0.file == file })
  }

  /// Returns true if a selector names a flag set to which no flag belongs.
  func lacksSet(selector: String) -> Bool {
    guard let id: String = FlagSet.value(of: "flagSetId", in: selector) else { return false }
    return !flags.contains { $0.set == ExactText(id) }
  }

  /// Returns true if a selector has the form `KEY=VALUE` with a key that flagd does not know.
  static func hasUnknownKey(selector: String) -> Bool {
    selector.utf8.contains(UInt8(ascii: "=")) && value(of: "flagSetId", in: selector) == nil
      && value(of: "source", in: selector) == nil
  }

  private static func value(of key: String, in selector: String) -> String? {
    guard selector.utf8.starts(with: (key + "=").utf8) else { return nil }
    return String(decoding: selector.utf8.dropFirst(key.utf8.count + 1), as: UTF8.self)
  }

  private static func json(of flags: [FlagCatalog.Flag]) -> String {
    let members: [String] = flags.indices
      .filter { $0 == 0 || flags[$0].name != flags[$0 - 1].name }.map { flags[$0].json }
    return #"{"flags":{"# + members.joined(separator: ",") + "}}"
  }
}
