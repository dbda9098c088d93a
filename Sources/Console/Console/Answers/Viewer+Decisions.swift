import Foundation
import RecordModel
import Records

extension Viewer {
  /// The pause between two reads of a decision, and their number, after which the reconciler counts as silent.
  private static let answerPause: Duration = .milliseconds(200)
  private static let answerReads: Int = 100

  /// Answers a POST to `rollout`: approves or aborts a commit, in the attempt and step that the user saw.
  ///
  /// - Parameter latest: returns a reader of the current records.
  func decide(_ query: Query, latest: () async throws -> RecordReader) async throws
    -> RolloutDecision
  {
    let name: String = try source(named: query.required("source")).name
    guard let action = RolloutDecision.Action(rawValue: try query.required("action")),
      action.isForMonitor,
      let commit = CommitID(try query.required("commit"))
    else { throw ConsoleError(.malformed, "The request must approve or abort a commit.") }
    // Without authentication, anyone who can open the console could decide, and the record would name no one.
    guard let user: String = reader.user else {
      throw ConsoleError(
        .forbidden, "Decisions in the console require authentication. Use 'configsync rollout'.")
    }
    let reason: String? = action == .abort ? try query.required("reason") : query["reason"]
    var request = RolloutDecision(
      action, commit: commit, by: user, reason: reason.map { oneLine($0) },
      time: Date().formatted(.iso8601))
    request.attempt = try query.number("attempt").map(Int64.init)
    request.step = try query.number("step")
    let key: String = ReservedKeys.decision(of: name)
    try await checkNoAbortIsPending(before: request, at: key, in: latest())
    guard try await reader.put(request, at: key) else {
      throw ConsoleError(
        .forbidden, "Permission denied for user '\(user)': this needs write permission on \(key).")
    }
    for _ in 0..<Self.answerReads {
      try await Task.sleep(for: Self.answerPause)
      let stored: [UInt8] =
        try await latest().all(matching: RecordQuery(key: key)).first?.value ?? []
      guard let found: RolloutDecision = try? ReservedKeys.decode(from: stored),
        found.answer != nil,
        RolloutEvent(found) == RolloutEvent(request), found.commit == commit
      else { continue }
      if let refusal: String = found.refusal {
        throw ConsoleError(.impossible, "Refused: \(refusal).")
      }
      return found
    }
    throw ConsoleError(
      .unavailable, "No reconciler has responded yet. The request stays pending for this rollout.")
  }

  /// A source has one decision at a time, so another would replace the abort.
  private func checkNoAbortIsPending(
    before request: RolloutDecision, at key: String, in records: RecordReader
  ) async throws {
    let stored: [UInt8] = try await records.all(matching: RecordQuery(key: key)).first?.value ?? []
    guard let pending: RolloutDecision = try? ReservedKeys.decode(from: stored),
      pending.answer == nil, pending.action == .abort,
      pending.attempt ?? 0 >= request.attempt ?? 0
    else { return }
    throw ConsoleError(
      .impossible,
      "\(pending.by) has asked to abort \(pending.commit.short), and no reconciler has responded yet."
    )
  }
}
