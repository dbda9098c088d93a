import Checkout
import Foundation
import Operations
import RecordModel
import Records
import StoreModel

extension Viewer {
  /// The time after which the reconciler counts as silent.
  private static let decisionTimeout: Duration = .seconds(20)

  /// Answers a POST to `rollout`: approves or aborts a commit, in the attempt and step that the user saw.
  ///
  /// - Parameter latest: returns a reader of the current records.
  func decide(_ query: Query, latest: @escaping () async throws -> RecordReader) async throws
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
    do {
      return try await UserChannel(source: name, reader: reader, latest: latest).submit(
        request, within: Self.decisionTimeout)
    } catch let error as OperationError {
      throw error.kind == .refused
        ? ConsoleError(.impossible, "Refused: \(error).")
        : ConsoleError(.unavailable, "Not confirmed: \(error).")
    }
  }
}

/// Writes decisions as the signed-in user, so that the store decides who may.
private struct UserChannel: DecisionChannel {
  let source: String
  let reader: any StoreReader
  let latest: () async throws -> RecordReader

  func records() async throws -> RecordReader { try await latest() }

  func store(_ decision: RolloutDecision?, over revision: Int64) async throws -> Int64? {
    let key: String = ReservedKeys.decision(of: source)
    switch try await reader.write(
      decision.map { try ReservedKeys.encode($0) }, at: key, over: revision)
    {
    case .applied(let written): return written
    case .fenced: return nil
    case nil:
      throw ConsoleError(
        .forbidden,
        "Permission denied for user '\(reader.user ?? "")': this needs write permission on \(key).")
    }
  }
}
