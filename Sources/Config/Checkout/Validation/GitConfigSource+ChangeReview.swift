package import Compiler
import GitSource
package import RecordModel

extension GitConfigSource {
  /// Returns the warnings about what some commits take out of layers and schemas; none if one of them says that this is intended.
  ///
  /// - Parameter compilation: that of `tip`.
  package func changeWarnings(
    from base: CommitID, to tip: CommitID, compiledAs compilation: Compilation, cache: CompileCache
  ) async throws -> [Diagnostic] {
    guard compilation.settings.reviewsChanges, try repository.holds(base) else { return [] }
    let found: [Diagnostic] = try await ChangeReview.warnings(
      from: tree(of: base), to: tree(of: tip), compiledAs: compilation, cache: cache)
    guard !found.isEmpty else { return [] }
    // A shallow clone may lack some of the commits, and then only the latest one can consent.
    let commits: [CommitID] =
      (try? repository.commits(reachableFrom: tip, butNotFrom: base)) ?? [tip]
    return try commits.contains { ChangeReview.isWaived(by: try repository.facts(of: $0)) }
      ? [] : found
  }
}
