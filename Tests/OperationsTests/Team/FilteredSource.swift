import Checkout
import Daemon
import GitSource
import RecordModel
import Records

@testable import Reconciler

/// A source with `only` that follows a team's branch into its own store. It can open no secret.
final class FilteredSource {
  let name: String
  let entries: [String]
  let store = VersionedStore()
  /// The reports and diagnostics from which a daemon makes its logs and events.
  private(set) var log: String = ""
  private(set) lazy var outcomes: OutcomeOracle = .init(for: name, in: store) { [unowned self] in
    publishes("/\($0)/key")
  }
  private let start: () throws -> SourceReconciler
  private var daemon: SourceReconciler?
  private var runCount: Int = 0

  init(named name: String, only entries: [String], beside team: Team) {
    self.name = name
    self.entries = entries
    start = { [unowned team, store] in
      try SourceReconciler(
        source: GitConfigSource(team.repository(), branch: "main"), target: store, clock: team.clock
      )
    }
  }

  /// Runs the reconciler, which is sometimes a new process.
  @discardableResult
  func run(acceptsRewrite: Bool = false) async throws -> ReconcileReport {
    runCount += 1
    if runCount.isMultiple(of: 5) { daemon = nil }
    let reconciler: SourceReconciler = try daemon ?? start()
    daemon = reconciler
    var options = ReconcileOptions(name: name, acceptsRewrite: acceptsRewrite)
    options.scope = SourceScope(only: try KeyFilter(entries))
    options.isRepeated = true
    let report: ReconcileReport = try await reconciler.run(
      options,
      finished: { [self] _, result in
        if case .refused(let diagnostics, _) = result { dump(diagnostics, to: &log) }
      })
    log += "\(report)\n\(report.state.message)\n"
    return report
  }

  /// Returns true if a key matches an entry. As an oracle, it doesn't use `KeyFilter`.
  func publishes(_ key: String) -> Bool {
    let segments: [Substring] = key.split(separator: "/")
    return entries.contains { entry in
      let pattern: [Substring] = entry.split(separator: "/")
      guard segments.count > pattern.count else { return false }
      return zip(pattern, segments).allSatisfy { ["*", $1].contains($0) }
    }
  }
}
