package import Compiler
import RecordModel
package import Records

/// Everything outside Git on which a reconciler's verdict depends. No prediction can be made without one.
///
/// It has no defaults: a caller passes what a cluster knows, or states that it has only Git.
package struct SourceView: Sendable {
  /// Has the source's filter.
  package let cache: CompileCache
  /// Nil without a store.
  package let facts: SourceFacts?
  /// True if the reconciler requires signatures, whatever the repository says.
  package let requiresSignatures: Bool
  /// Matters only for freezes and the revert window.
  package let clock: ReconcilerClock

  package init(
    facts: SourceFacts?, requiresSignatures: Bool, clock: ReconcilerClock, cache: CompileCache
  ) {
    self.facts = facts
    self.requiresSignatures = requiresSignatures
    self.clock = clock
    self.cache = cache
  }

  /// Reads the view of a source from its records.
  package init(
    of status: SourceStatus, in records: RecordReader, clock: ReconcilerClock, cache: CompileCache
  ) async throws {
    self.init(
      facts: try await SourceFacts(of: status, in: records),
      requiresSignatures: status.registration?.requiresSignatures == true, clock: clock,
      cache: cache.publishing(only: status.scope.only))
  }

  /// Returns the view without a cluster. Its clock stands still, so the verdict depends only on the commits.
  package static func gitAlone(_ cache: CompileCache) -> SourceView {
    SourceView(
      facts: nil, requiresSignatures: false,
      clock: ReconcilerClock(now: { 0 }, offset: { _, _ in 0 }), cache: cache)
  }
}
