package import Compiler
package import RecordModel

extension CommitReview {
  /// Returns the errors with which `owners` would deny the author of a rollback, for whom `onCall` counts,
  /// and the reviews that it needs.
  ///
  /// The live files are derived from Git, so undoing a commit that was denied itself needs no owner.
  package func denials(ofRollback commit: CommitID, after parent: CommitID) async throws
    -> (errors: [Diagnostic], needs: [ReviewNeed])
  {
    guard readSettings(try await source.tree(of: parent))?.hasOwners != false,
      let live: LiveFiles = try await liveFiles(at: parent),
      let before: SourceTree = try await FileHistory(of: source, cache: cache).tree(of: live)
    else { return ([], []) }
    let facts: CommitFacts = try await source.facts(of: commit)
    var history = CommitHistory(of: facts, baseline: .parent) { $0 == 1 ? before : nil }
    history.authors = facts.addresses(given: nil)
    var files: SourceTree = try await source.tree(of: commit)
    if compileValues(files, cache: cache).keySpace == nil {
      // An error that the rollback leaves on the branch only postpones the denial.
      files = before.applying(
        try await files.changes(since: source.tree(of: parent)).map { ($0.path, $0.new) })
    }
    var admission = Admission(of: files, after: history, cache: cache)
    // The caller has made the commit from earlier values, so that needs no search.
    admission.grant(.restoredRules)
    if admission.isByOnCall {
      admission.grant(.onCall)
      admission.grant(.restoredBindings)
    }
    let result = admission.verdict
    return (result.diagnostics.filter { $0.code == .ownerDenied }, result.reviewNeeds)
  }
}
