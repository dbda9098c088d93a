import Checkout
import Compiler
import Reconciler
import RecordModel
import Records
import StoreModel

/// Keeps the current secrets through an emergency rollback to an earlier state.
///
/// The store doesn't know which part of a value is secret. Without a clone, a key that has a secret stays as a whole.
struct KeptSecrets {
  private let live: KeySpace?
  private let earlier: KeySpace?
  /// The earlier values with the current secrets.
  private let result: KeySpace?
  /// The keys whose secrets have changed outside Git.
  private let rotated: Set<String>

  /// - Parameter files: those of the user's clone. It may be unrelated or behind, and the rollback doesn't depend on it.
  init(
    of source: StoredSource, since state: SourceTimeline.State, result: LiveFiles?,
    in files: FileHistory?
  ) async throws {
    rotated = try await Set(source.rotatedKeys(after: state.revision))
    func keys(of state: LiveFiles?) async -> KeySpace? {
      guard let state else { return nil }
      return try? await files?.keys(of: state)
    }
    live = await keys(of: source.status.liveFiles)
    earlier = await keys(of: state.files)
    self.result = await keys(of: result)
  }

  /// Takes the secrets out of the changes that lead back to the earlier state.
  func keep(
    in changes: inout [StoredChange], marks: inout [StoredChange], preview: inout RollbackPreview
  ) {
    let kept: [StoredChange] = changes.filter { replacesSecret($0, among: changes) }
    var merged: [[UInt8]: StoredChange] = [:]
    var unrestored: [String] = []
    for change in kept {
      let key = ConfigPath(key: change.name)
      guard let current: KeySpace.Item = live?[key], let wanted: KeySpace.Item = result?[key] else {
        unrestored.append(change.name)
        continue
      }
      guard live?.part(at: key) != result?.part(at: key) else { continue }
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

  private func replacesSecret(_ change: StoredChange, among changes: [StoredChange]) -> Bool {
    guard change.old.isSecret, change.new != nil else { return false }
    guard let live, let earlier else { return !change.onlyRepeats(changes) }
    let key = ConfigPath(key: change.name)
    return rotated.contains(change.name) || live[key].hasValue(of: earlier[key])
      || live[key].hasSecret(replacing: earlier[key])
  }
}

extension StoredChange {
  /// Returns true if the changes of plain keys explain the whole change, as that of a host does for a URL.
  fileprivate func onlyRepeats(_ changes: [StoredChange]) -> Bool {
    guard new.isSecret, var text: [UInt8] = old?.plaintext?.exposed else { return false }
    for change in changes where !change.old.isSecret && !change.new.isSecret {
      guard let from: [UInt8] = change.old?.value, let to: [UInt8] = change.new?.value,
        max(from.count, to.count) >= StoredHistory.distinctiveBytes, !from.isEmpty
      else { continue }
      text.replace(from, with: to)
    }
    return text == new?.plaintext?.exposed
  }
}
