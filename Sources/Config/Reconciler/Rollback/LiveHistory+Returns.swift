import Compiler
import RecordModel
import Records

extension LiveHistory {
  /// Returns the rollbacks whose undone values some changes bring back, latest first.
  func rollbacks(cancelledBy changes: [KeySpaceDiff.Change], in files: FileHistory) async throws
    -> [(revision: Int64, keys: [ConfigPath])]
  {
    guard !changes.isEmpty else { return [] }
    var open = Dictionary(changes.map { ($0.key, $0) }) { $1 }
    var found: [(revision: Int64, keys: [ConfigPath])] = []
    try await forEachChange(in: files, gap: .unknown) {
      $0.mayChange { open[$0] != nil }
    } visit: { revision in
      // The last revision that took a value away decides whether it was rolled back.
      let keys = revision.keys.filter { open[$0.key]?.undoesPart(of: $0) == true }.map(\.key)
      for key in keys { open[key] = nil }
      if let state = revision.state, state.isRollback, !keys.isEmpty {
        found.append((state.revision, keys))
      }
      return !open.isEmpty
    }
    return found
  }
}

extension KeySpaceDiff.Change {
  fileprivate func undoesPart(of earlier: KeySpaceDiff.Change) -> Bool {
    let edit = ValueEdit(earlier)
    return zip(
      edit.statuses(in: old.map { ValuePart($0) }), edit.statuses(in: new.map { ValuePart($0) })
    )
    .contains { $0 != .undone && $1 == .undone }
  }
}
