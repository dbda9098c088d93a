import ConfigModel

/// The settings that a change adds to layers or removes from them, which show whether a removed default has a successor.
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
    /// For each added or removed setting, the last one before it that stays; empty at the start of the file.
    let predecessors: [String: String]

    /// - Parameter after: nil if the file is deleted.
    init(name: String, hasDefaults: Bool, before: [ConfigValue], after: [ConfigValue]?) {
      let lists = [before, after ?? []].map { documents in
        documents.flatMap { SpringProperties.all(in: $0) }.map {
          (identity(of: $0.key), $0.value.canonicalJSON(nulls: .kept))
        }
      }
      let (old, new) = (Dictionary(lists[0]) { $1 }, Dictionary(lists[1]) { $1 })
      var found: [String: String] = [:]
      for list in lists {
        var last = ""
        for (setting, _) in list {
          if old[setting] != nil, new[setting] != nil {
            last = setting
          } else {
            found[setting] = last
          }
        }
      }
      predecessors = found
      self.name = name
      self.hasDefaults = hasDefaults
      isDeleted = after == nil
      added = new.filter { old[$0.key] == nil }
      removed = old.filter { new[$0.key] == nil }
    }
  }

  private let files: [File]

  init(_ files: [File]) { self.files = files }

  /// Returns true if a default has moved to another file, or has a new name.
  func hasSuccessor(of setting: String, removedFrom name: String) -> Bool {
    guard let origin = files.first(where: { $0.name == name }) else { return false }
    let own = Self.identity(of: setting)
    func isPart(_ other: String) -> Bool { other == own || other.hasPrefix(own + ".") }
    let defaults = files.filter(\.hasDefaults)
    if defaults.contains(where: { $0.added.keys.contains(where: isPart) }) { return true }
    let candidates = (origin.isDeleted ? defaults : [origin]).flatMap(\.added)
    let values = Set(origin.removed.filter { isPart($0.key) }.values)
    let places = Set(origin.removed.keys.filter(isPart).map { origin.predecessors[$0] })
    return candidates.contains { candidate in
      values.contains(candidate.value)
        || origin.added[candidate.key] != nil && places.contains(origin.predecessors[candidate.key])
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
