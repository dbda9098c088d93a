import ConfigModel

/// The settings that a change adds to layers or removes from them, which show whether a removed default has a successor.
///
/// For example, `timeout: 5` becomes `deadline: 5`. The equal value shows a rename, so an override of `timeout` has
/// lost its effect. If it becomes `retries: 3`, the two may be unrelated, unless staging's file makes the same swap.
struct LayerEdits {
  struct File {
    let name: String
    /// True if other layers override the file.
    let hasDefaults: Bool
    let isDeleted: Bool
    /// The values by their dotted names, in any spelling.
    let added: [String: [UInt8]]
    let removed: [String: [UInt8]]

    /// - Parameter after: nil if the file is deleted.
    init(name: String, hasDefaults: Bool, before: [ConfigValue], after: [ConfigValue]?) {
      func settings(in documents: [ConfigValue]) -> [String: [UInt8]] {
        Dictionary(
          documents.flatMap { SpringProperties.all(in: $0) }.map {
            (identity(of: $0.key), $0.value.canonicalJSON(nulls: .kept))
          }
        ) { $1 }
      }
      let (old, new) = (settings(in: before), settings(in: after ?? []))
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
