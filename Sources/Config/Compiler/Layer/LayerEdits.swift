import ConfigModel

/// The settings that one commit adds to layers or removes from them, which show whether a removed default has a successor.
///
/// For example, `timeout_ms: 5000` takes the place of `timeout: 5`, so an override of `timeout` has lost its effect. A
/// setting that is added elsewhere in the file may be unrelated, unless it has the same value, or staging's file makes
/// the same swap.
struct LayerEdits {
  struct File {
    let name: String
    /// True if other layers override the file.
    let hasDefaults: Bool
    let isDeleted: Bool
    /// The values by their dotted names, in any spelling.
    let added: [String: [UInt8]]
    let removed: [String: [UInt8]]
    /// The removed settings in whose place another stands.
    let replaced: [String]

    /// - Parameter after: nil if the file is deleted.
    init(name: String, hasDefaults: Bool, before: [ConfigValue], after: [ConfigValue]?) {
      let versions = [before, after ?? []].map { documents in
        documents.flatMap { SpringProperties.all(in: $0) }.map {
          (identity(of: $0.key), $0.value.canonicalJSON(nulls: .kept))
        }
      }
      let (old, new) = (Dictionary(versions[0]) { $1 }, Dictionary(versions[1]) { $1 })
      self.name = name
      self.hasDefaults = hasDefaults
      isDeleted = after == nil
      added = new.filter { old[$0.key] == nil }
      removed = old.filter { new[$0.key] == nil }
      let names = versions.map { version in version.map { $0.0 } }
      let taken = Set(Self.places(of: names[1], missingFrom: names[0]).values)
      replaced = Self.places(of: names[0], missingFrom: names[1]).filter {
        taken.contains($0.value)
      }.keys.sorted()
    }

    /// Returns the settings that another version lacks, each with the last one before it that both have.
    private static func places(of names: [String], missingFrom other: [String]) -> [String: String]
    {
      let common = Set(other)
      var last = ""
      return names.reduce(into: [:]) { found, name in
        if common.contains(name) { last = name } else { found[name] = last }
      }
    }
  }

  private let files: [File]

  init(_ files: [File]) { self.files = files }

  /// Returns true if a default has moved to another file, or has a new name.
  func hasSuccessor(of setting: String, removedFrom name: String) -> Bool {
    guard let origin = files.first(where: { $0.name == name }) else { return false }
    let own = Self.identity(of: setting)
    func isPart(_ other: String) -> Bool { other == own || other.hasPrefix(own + ".") }
    guard origin.removed.keys.contains(where: isPart) else { return false }
    let defaults = files.filter(\.hasDefaults)
    if defaults.contains(where: { $0.added.keys.contains(where: isPart) }) { return true }
    if origin.replaced.contains(where: isPart) { return true }
    let candidates = (origin.isDeleted ? defaults : [origin]).flatMap(\.added)
    let values = Set(origin.removed.filter { isPart($0.key) }.values)
    return candidates.contains { candidate in
      values.contains(candidate.value)
        || files.contains {
          $0.name != name && $0.added[candidate.key] != nil
            && $0.removed.keys.contains(where: isPart)
        }
    }
  }

  private static func identity(of name: String) -> String {
    PropertyName.identity(of: name).description
  }
}
