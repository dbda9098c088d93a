import Compiler
import RecordModel

/// The rules by which a plan shows values. A store without encryption does not say which of its values are
/// secrets, so the commit that it holds decides, too.
struct PlanRedaction {
  private static let hidden = Array(Plaintext.redacted.utf8)

  /// The keys of the store's commit if it has secrets, else none; nil if it has some and can't be compiled.
  var before: KeySpace?
  /// The same for the last commit that the plan applies.
  var after: KeySpace?

  /// Returns the change of a key as people may see it; nil if its value stays.
  func change(of key: String, from old: StoredItem?, to new: StoredItem?) -> ReconcilePlan.Change? {
    let path = ConfigPath(key: key)
    let wasSecret = before == nil || before?[path]?.secret != nil
    var change = ReconcilePlan.Change(key: key, old: old?.value, new: new?.value)
    guard wasSecret || [old, new].contains(where: { $0?.secrecy ?? .plain != .plain }) else {
      return change.old == change.new ? nil : change
    }
    // A document shows its other values, which stand in Git anyway.
    if old != nil { change.old = wasSecret ? before?[path]?.value ?? Self.hidden : Self.hidden }
    if new != nil { change.new = after?[path]?.value ?? change.new }
    if new?.secrecy == .locked || old?.secrecy == .locked && new != nil {
      change.secret = .unknown
    } else if let old, let new {
      change.secret = old.plaintext == new.plaintext ? .same : .other
    }
    return change
  }

  /// Returns the keys whose secrets are written anew in Git, and that are not among `changes`.
  func resealed(besides changes: [ReconcilePlan.Change]) -> [String] {
    let changed = Set(changes.map { ConfigPath(key: $0.key) })
    return KeySpaceDiff(from: before ?? .empty, to: after ?? .empty).changes
      .filter { $0.old?.secret != nil && $0.new?.secret != nil && !changed.contains($0.key) }.map(
        \.key.text)
  }
}

extension SourceReconciler {
  /// Returns `PlanRedaction.before` or `.after` for some live files.
  func keysWithSecrets(of files: LiveFiles?, _ reader: StateReader) async throws -> KeySpace? {
    guard let files, try await reader.record(of: files.commit)?.secrets != nil || files.isAhead
    else { return .empty }
    return try? await FileHistory(of: source, cache: cache).keys(of: files)
  }
}
