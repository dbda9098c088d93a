import Checkout
import RecordModel

/// The clusters that a command can see: the current one, and those of the other contexts in its group.
package struct ClusterGroup: Sendable {
  /// A cluster that could not be read.
  package struct Gap: Sendable {
    let context: String?
    let reason: String

    package var warning: String {
      "context \(context ?? "?") is unreachable, so its sources were not checked: \(reason)"
    }
  }

  package let current: any ClusterConnection
  /// These are only read.
  package let others: [any ClusterConnection]
  /// True if the user has named the current cluster. A wait then covers no other.
  package let isNarrowed: Bool
  /// The time that a cluster gets to respond if the command can do without it.
  package var patience: Duration = .seconds(5)

  package init(
    current: any ClusterConnection, others: [any ClusterConnection] = [], isNarrowed: Bool = false
  ) {
    self.current = current
    self.others = others
    self.isNarrowed = isNarrowed
  }

  /// Reads from a cluster.
  ///
  /// - Throws: `OperationError` once `patience` has run out.
  func ask<Result: Sendable>(
    _ cluster: any ClusterConnection,
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result {
    try await withPatience { try await cluster.read(body) }
  }

  /// Runs `body` for at most `patience`, and then throws `OperationError`.
  package func withPatience<Result: Sendable>(_ body: @escaping @Sendable () async throws -> Result)
    async throws -> Result
  {
    try await withTimeLimit(patience, body)
  }

  /// Reads from all other clusters at once. Both lists are in the order of `others`.
  func askOthers<Answer: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Answer
  ) async -> (answers: [(cluster: any ClusterConnection, answer: Answer)], gaps: [Gap]) {
    var results: [Result<Answer, any Error>?] = others.map { _ in nil }
    await withTaskGroup(of: (index: Int, result: Result<Answer, any Error>).self) { tasks in
      for (index, cluster) in others.enumerated() {
        tasks.addTask {
          do { return (index, .success(try await ask(cluster, body))) } catch {
            return (index, .failure(error))
          }
        }
      }
      for await (index, result) in tasks { results[index] = result }
    }
    var answers: [(cluster: any ClusterConnection, answer: Answer)] = []
    var gaps: [Gap] = []
    for (cluster, result) in zip(others, results) {
      switch result {
      case .success(let answer): answers.append((cluster, answer))
      case .failure(let error): gaps.append(Gap(context: cluster.context, error: error))
      case nil: preconditionFailure("every task reports its result")
      }
    }
    return (answers, gaps)
  }
}

extension ClusterGroup.Gap {
  init(context: String?, error: any Error) {
    self.init(context: context, reason: oneLine("\(error)"))
  }
}
