import Compiler
import GitSource
import Reconciler
import RecordModel

/// A prediction of whether the reconciler would accept a pull request once it is merged.
///
/// The pull request is validated as one merge commit by someone who owns nothing, so its earlier
/// commits can't change the rules for its later ones. The check has neither keys nor a store: it
/// opens no secret and writes nothing.
struct MergeCheck: Sendable {

  private static let signatureCodes: Set<DiagnosticCode> = [
    .signatureMissing, .signatureUntrusted, .signatureInvalid,
  ]

  let clone: BranchClone
  let context: String
  let signers: TrustedSigners
  /// True if the reconciler requires signatures even where the repository does not.
  let requiresSignatures: Bool
  /// A cache that is separate from the reconciler's, since its input is untrusted.
  let cache: CompileCache

  /// Returns the status for the head of a pull request.
  ///
  /// - Parameters:
  ///   - tip: the latest commit of the target branch.
  ///   - live: the files in the store, whose rules apply; nil before the first sync.
  /// - Throws: an error if the result can't be determined.
  func status(of head: CommitID, titled title: String? = nil, into tip: CommitID, live: LiveFiles?)
    async throws -> CommitStatus
  {
    let facts: CommitFacts = try clone.repository.facts(of: head)
    let request = PullRequestFacts(head: head, title: title)
    guard let merge = try clone.repository.trialMerge(of: head, into: tip, titled: request.title)
    else {
      return CommitStatus(.failure, context: context, description: "conflicts with the base branch")
    }
    var source = GitConfigSource(clone.repository, trusting: signers)
    source.trialCommits = [merge]
    if let directory: String = source.directory {
      let isSkipped: Bool = try await source.resolve(merge.text) != merge
      let isUnchanged: Bool = try clone.repository.changes(from: tip, to: merge).isEmpty
      // A required check must pass, or it would block the pull requests of other directories.
      if isSkipped
        || (isUnchanged
          && !facts.trailers.contains { $0.key.lowercased().hasPrefix("configsync-") })
      {
        return CommitStatus(.success, context: context, description: "no changes in \(directory)")
      }
      guard try clone.repository.tree(of: merge).file(at: Settings.fileName) != nil else {
        return CommitStatus(
          .failure, context: context, description: "\(directory)/configsync.yaml is missing")
      }
    }
    var review = CommitReview(of: source, cache: cache)
    review.requiresSignatures = requiresSignatures
    let result: Compilation =
      if let live { try await review.judge(merge, on: live) } else {
        try await review.judge(merge, after: nil)
      }
    var errors: [Diagnostic] = result.diagnostics.filter { $0.severity == .error }
      .map(clone.repository.directory.qualified)
    var failures: [MergeFailure] = []
    if errors.isEmpty, let live {
      failures = try await MergeMethods(
        source: source, head: head, target: tip, request: request, cache: cache
      )
      .failures(after: live)
    }
    // These requirements depend on the real merge commit, which doesn't exist yet.
    var conditions: [String] = []
    // The console's commits have no owner; the person who merges them takes responsibility.
    if facts.author.email.hasSuffix("@configsync.invalid"),
      errors.contains(where: { $0.code == .ownerDenied })
    {
      errors.removeAll { $0.code == .ownerDenied }
      conditions.append("by an owner")
    }
    let ruling: Settings? = readSettings(try clone.repository.tree(of: live?.commit ?? tip))
    if requiresSignatures || ruling?.requiresSignatures == true
      || errors.contains(where: { Self.signatureCodes.contains($0.code) })
    {
      errors.removeAll { Self.signatureCodes.contains($0.code) }
      conditions.append("with a trusted signature")
    }
    conditions += failures.map(\.condition)
    return status(errors: errors, conditions: conditions)
  }

  private func status(errors: [Diagnostic], conditions: [String]) -> CommitStatus {
    guard let first = errors.first else {
      let terms: String = conditions.isEmpty ? "" : " " + conditions.joined(separator: ", ")
      return CommitStatus(.success, context: context, description: "valid if merged" + terms)
    }
    let place: String = "\(first.span.file):\(first.span.start.line):\(first.span.start.column)"
    return CommitStatus(
      .failure, context: context,
      description: "\(place): \(first.message)\(countOfOthers(in: errors))")
  }
}
