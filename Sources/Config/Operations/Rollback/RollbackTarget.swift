import Checkout
import RecordModel
import Records

/// The place in a source's timeline that a request means.
struct RollbackTarget {
  /// The revision to undo; nil if all after `restored` are undone.
  let undone: SourceTimeline.State?
  /// The state whose values return.
  let restored: SourceTimeline.State

  /// - Parameter revision: the revision that the request names; nil for the latest change.
  /// - Throws: `OperationError` if there is nothing to return to.
  init(of request: RollbackRequest, at revision: Int64?, in reader: TimelineReader, only: KeyFilter)
    async throws
  {
    let found: SourceTimeline.State? =
      if let revision { try await reader.state(at: revision) } else {
        try await reader.first { $0.changesKeys(matching: only) }
      }
    // A drift correction has a revision too, but undoing it must not revert the whole commit.
    guard let state: SourceTimeline.State = found,
      request.isRestore || state.revision == revision ?? state.revision
    else {
      throw Self.noCommit(at: revision)
    }
    guard !request.isRestore else {
      undone = nil
      restored = state
      return
    }
    guard let before: SourceTimeline.State = try await reader.state(at: state.revision - 1) else {
      throw OperationError(
        .unknown,
        "revision \(state.revision) is the source's first, so no earlier commit was live; name a commit instead. If it replaced existing values, --emergency restores them"
      )
    }
    guard state.origin == .commit else {
      throw OperationError(
        .refused,
        "revision \(state.revision) is an emergency rollback. 'configsync status' shows how to complete or override it"
      )
    }
    guard revision != nil || !reader.timeline.completesRollback(state) else {
      throw OperationError(
        .refused,
        "the source's latest change is itself a rollback. To undo it anyway, name its revision: \(state.revision)"
      )
    }
    undone = state
    restored = before
  }

  static func noCommit(at revision: Int64?) -> OperationError {
    OperationError(
      .unknown,
      "no commit was applied\(revision.map { " at revision \($0)" } ?? ""); 'configsync log' lists the revisions"
    )
  }
}
