import Compiler
import Reconciler
import RecordModel
import StoreModel

/// Keeps the current secrets through an emergency rollback to an earlier state.
///
/// The store doesn't know which part of a value is secret. Without a clone, a key that has a secret stays as a whole.
struct KeptSecrets {
  private let live: KeySpace?
  private let earlier: KeySpace?
  /// The earlier values with the current secrets.
  private let result: KeySpace?

  /// - Parameter files: those of the user's clone. It may be unrelated or behind, and the rollback doesn't depend on it.
  init(live: LiveFiles?, earlier: LiveFiles, result: LiveFiles?, in files: FileHistory?) async {
    func keys(of state: LiveFiles?) async -> KeySpace? {
      guard let state else { return nil }
      return try? await files?.keys(of: state)
    }
    self.live = await keys(of: live)
    self.earlier = await keys(of: earlier)
    self.result = await keys(of: result)
  }

  /// Takes the secrets out of the changes that lead back to the earlier state.
  func keep(
    in changes: inout [StoredChange], marks: inout [StoredChange], preview: inout RollbackPreview
  ) {
    let kept: [StoredChange] = changes.filter(replacesSecret)
    var merged: [[UInt8]: StoredChange] = [:]
    var unrestored: [String] = []
    for change in kept {
      let key = ConfigPath(key: change.name)
      guard let current: KeySpace.Item = live?[key], let wanted: KeySpace.Item = result?[key] else {
        unrestored.append(change.name)
        continue
      }
      guard wanted.value != current.value else { continue }
      merged[change.key] = change.leading(to: wanted, from: current, or: nil)
      if merged[change.key] == nil { unrestored.append(change.name) }
    }
    let keys = Set(kept.map(\.key))
    changes = changes.compactMap { keys.contains($0.key) ? merged[$0.key] : $0 }
    marks.removeAll { keys.contains(Array($0.key.dropFirst(TypeMark.prefix.utf8.count))) }
    preview.note(kept: kept.map(\.name))
    guard !unrestored.isEmpty else { return }
    preview.warnings.append(
      "any text beside the secret in \(shortList(of: unrestored)) stays too, until a reconciler corrects drift or applies the rollback from Git"
    )
  }

  private func replacesSecret(_ change: StoredChange) -> Bool {
    guard let current: StoredItem = change.old, current.secrecy != .plain, change.new != nil else {
      return false
    }
    let key = ConfigPath(key: change.name)
    // If the files agree, the secret has changed outside Git.
    guard let live, let earlier, !live[key].hasValue(of: earlier[key]) else { return true }
    return live[key].hasSecret(replacing: earlier[key])
  }
}
