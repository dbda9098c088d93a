import Compiler
import RecordModel

/// The knowledge that `Redactor` needs about a plan. A store without encryption does not say which of its values are
/// secrets, so the commit that it holds decides, too.
struct PlanRedaction {
  typealias Write = (key: String, old: StoredItem?, new: StoredItem?)

  /// The keys of the store's commit if it has secrets, else none; nil if it has some and can't be compiled.
  var before: KeySpace?
  /// The same for the last commit that the plan applies.
  var after: KeySpace?
  /// The keys that the records list as having held a secret in plaintext.
  var formerSecrets: [String] = []

  /// Returns the writes that change a value.
  func changes(of writes: [Write]) -> [ReconcilePlan.Change] {
    let changed: [Write] = writes.filter { hasSecret($0) || $0.old?.value != $0.new?.value }
    let secrets = Set((changed.filter(hasSecret).map(\.key) + formerSecrets).map { Array($0.utf8) })
    let opened: [Redactor.Versions] = changed.compactMap { write in
      guard write.old == nil, case .encrypted(let secret) = write.new?.secrecy else { return nil }
      return ([], [.exposed(secret.exposed)])
    }
    // A document shows its other values, which are in Git anyway.
    let versions: [Redactor.Versions] = changed.map { key, old, new in
      let path = ConfigPath(key: key)
      let previous: Redactor.Value? = before?[path].flatMap {
        $0.secret == nil ? nil : .masked($0.value)
      }
      return (
        Array(key.utf8),
        [
          old.map { previous ?? .init(stored: $0.value) },
          new.map { .masked(after?[path]?.value ?? $0.value) },
        ]
      )
    }
    return zip(changed, Redactor(isSecret: secrets.contains).redact(versions + opened)).map {
      write, values in
      var change = ReconcilePlan.Change(key: write.key, old: values[0], new: values[1])
      if write.new?.secrecy == .locked || write.old?.secrecy == .locked && write.new != nil {
        change.secret = .unknown
      } else if hasSecret(write), let old = write.old, let new = write.new {
        change.secret = old.plaintext == new.plaintext ? .same : .other
      }
      return change
    }
  }

  private func hasSecret(_ write: Write) -> Bool {
    before == nil || before?[ConfigPath(key: write.key)]?.secret != nil
      || [write.old, write.new].contains { $0?.secrecy ?? .plain != .plain }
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
  func keysWithSecrets(
    of files: LiveFiles?, _ reader: StateReader, in history: FileHistory, after actual: ActualState
  ) async throws -> KeySpace? {
    // A commit's record doesn't count the secrets that a later change of scope has added.
    guard let files,
      try await reader.record(of: files.commit)?.secrets != nil || files.isAhead
        || actual.scopeChange != nil
    else { return .empty }
    return try? await history.keys(of: files)
  }
}
