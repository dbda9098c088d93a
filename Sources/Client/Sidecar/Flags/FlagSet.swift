import ConfigModel
package import ConfigSyncClient

/// The feature flags of all files below a prefix. Each file is one key with a document.
package struct FlagSet: Sendable {
  private typealias Entry = (file: String, value: Document)

  private var flags: [ExactText: Entry] = [:]
  private var evaluators: [ExactText: Entry] = [:]
  private var files: Set<String> = []
  private var whole = ""

  /// - Throws: `ConfigRejection` for a file that a provider could not use, and for a secret.
  package init(_ keys: ConfigKeys) throws {
    for (name, entry) in keys.sorted {
      let (key, file) = (keys.prefix + name, Document(.stored(entry)))
      guard !entry.isSecret else {
        throw ConfigRejection("flags are served to anyone, so none is secret", key: key)
      }
      guard file["flags"] != nil else {
        throw ConfigRejection(
          "expected a document with 'flags': publish the files of flags by 'encode: document'",
          key: key)
      }
      try FlagSchema.check(file, key: key)
      try add(file, named: name, key: key)
    }
    whole = json(flags)
    guard whole.utf8.count <= SidecarLimits.flagBytes else {
      throw ConfigRejection("the flags have more than \(SidecarLimits.flagBytes) bytes")
    }
  }

  /// Returns the flags that a provider asks for, in flagd's format; nil if the selector names no file.
  ///
  /// - Parameter selector: empty for all flags, `flagSetId=ID`, or the name of a file, alone or after `source=`.
  func json(selector: String) -> String? {
    guard !selector.isEmpty else { return whole }
    if case let id = selector.trimmingPrefix("flagSetId="), id != selector {
      return json(flags.filter { ($1.value["metadata"]?["flagSetId"]?.text ?? "") == id })
    }
    let file = String(selector.trimmingPrefix("source="))
    return files.contains(file) ? json(flags.filter { $1.file == file }) : nil
  }

  private func json(_ flags: [ExactText: Entry]) -> String {
    let map = { (entries: [ExactText: Entry]) in
      Document.map(entries.sorted { $0.key < $1.key }.map { ("\($0)", $1.value) })
    }
    return Document.map(
      (evaluators.isEmpty ? [] : [("$evaluators", map(evaluators))]) + [("flags", map(flags))]
    ).json
  }

  private mutating func add(_ file: Document, named fileName: String, key: String) throws {
    files.insert(fileName)
    for (name, rule) in file["$evaluators"]?.members ?? [] {
      if let other = evaluators.updateValue((fileName, rule), forKey: ExactText(name)),
        other.value.json != rule.json
      {
        throw ConfigRejection("'\(other.file)' has another evaluator '\(name)'", key: key)
      }
    }
    for (name, flag) in file["flags"]?.members ?? [] {
      if case .string(let variant) = flag["defaultVariant"], flag["variants"]?[variant] == nil {
        throw ConfigRejection("the flag '\(name)' has no variant '\(variant)'", key: key)
      }
      // The files become one, so each flag takes the metadata of its file along.
      let own = flag["metadata"] ?? .null
      let metadata = (file["metadata"]?.members ?? []).filter { own[$0.name] == nil } + own.members
      let merged = Document.map(
        flag.members.filter { $0.name != "metadata" } + [("metadata", .map(metadata))])
      if let other = flags.updateValue(
        (fileName, metadata.isEmpty ? flag : merged), forKey: ExactText(name))
      {
        throw ConfigRejection("'\(other.file)' has the flag '\(name)', too", key: key)
      }
    }
  }
}
