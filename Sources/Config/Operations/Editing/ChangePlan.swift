import Checkout
package import Compiler
package import GitSource
package import Reconciler
package import RecordModel
import Records

/// The verdict on a new commit in every source whose keys it changes, for `set`, `unset`, `secret seal` and the console.
package struct ChangePlan: Sendable {
  /// The result of each source, and of the whole repository if a changed key has no known source.
  package private(set) var results: [Compilation] = []
  /// The clusters that have stopped responding. Git alone stands in for their sources.
  private(set) var gaps: [ClusterGroup.Gap] = []
  private var forecasts: [ChangeForecast] = []

  /// Creates the plan of an edit that needs no commit.
  init() {}

  /// - Parameter own: the keys and fields that the commit is meant to change; nil if it is meant to change all that it does.
  package init(
    of commit: CommitID, changing own: [ConfigPath]?, in coverage: ChangeCoverage,
    of repository: GitRepository, clock: ReconcilerClock, cache: CompileCache
  ) async throws {
    var unchecked: [KeyFilter] = coverage.filters
    for source in coverage.changed {
      do {
        let forecast: ChangeForecast? = try await source.cluster.read { session in
          try await ChangeForecast(
            of: commit, changing: own, for: session.source(source.status), in: repository,
            clock: clock, cache: cache)
        }
        // The branch may lack the source's live commit.
        guard let forecast else { continue }
        forecasts.append(forecast)
        unchecked.removeAll { $0 == source.status.scope.only }
      } catch  where !source.isInCurrentCluster {
        gaps.append(ClusterGroup.Gap(context: source.cluster.context, error: error))
      }
    }
    results = forecasts.map(\.compilation)
    for filter in unchecked {
      results.append(
        try await JudgedTree(of: commit.text, in: repository, cache.publishing(only: filter))
          .compilation)
    }
  }

  /// The diagnostics of all results, each once.
  package var diagnostics: [Diagnostic] { results.flatMap(\.diagnostics).uniqued(by: \.self) }

  package var reviewNeeds: [ReviewNeed] { results.flatMap(\.reviewNeeds) }

  package var warnings: [String] { forecasts.flatMap(\.warnings).uniqued(by: \.self) }

  /// The freeze that holds the commit longest.
  var freeze: Freeze? { forecasts.compactMap(\.freeze).max { $0.end < $1.end } }

  /// The changes of refused commits that go live with this one.
  var carried: [VisibleChange] { forecasts.flatMap(\.carried).uniqued(by: \.key) }
}
