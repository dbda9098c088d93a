import Checkout
import Compiler
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

@testable import Console

/// The questions that operators ask through the CLI's planner and through the console.
extension Team {
  func status() async throws -> SourceStatus { try #require(await records.status(of: Self.name)) }

  func consoleLiveCommit() async throws -> CommitID? {
    try await Ledger.Source(status()).head?.facts?.commit
  }

  /// Plans a rollback by the on-call engineer, who owns nothing.
  @discardableResult
  func plan(_ goal: RollbackRequest.Goal) async throws -> RollbackPlanner.Decision {
    let source = try await StoredSource(status: status(), records: records)
    return try await RollbackPlanner(
      for: RollbackRequest(goal), of: source, in: repository(), clock: clock
    )
    .decide(onto: repository().resolve()) { tree, message in
      try #require(
        CommitID(
          git.run(
            "-c", "user.email=ola@example.com", "commit-tree", "-p", "HEAD", "-m", message, tree)))
    }
  }

  /// Returns the keys that the console's rollback would change; nil if it offers none.
  func consoleRollback(of revision: Int64) async throws -> [String]? {
    let status: SourceStatus = try await status()
    let order = try Proposal.Order(
      wish: .undo(.revision(revision)), author: "ola", live: #require(status.liveFiles),
      tip: repository().resolve())
    do {
      return try await Proposal(
        order, of: StoredSource(status: status, records: records), in: repository(),
        CompileCache()
      ).changed.map(\.text)
    } catch is OperationError {
      return nil
    }
  }

  func rollBackInEmergency(_ goal: RollbackRequest.Goal) async throws {
    let source = try await StoredSource(status: status(), records: records)
    let rollback = try await EmergencyRollback(
      for: RollbackRequest(goal), of: source, reading: { [store] in store.items(under: $0, at: $1) }
    )
    _ = try await rollback.deliver(
      to: store, by: "Ola", reason: "outage", at: timestamp(secondsSince1970: clock.now()))
    try await check(liveCommit: nil)
  }
}
