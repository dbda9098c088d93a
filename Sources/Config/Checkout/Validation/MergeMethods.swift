import Compiler
import GitSource
import Reconciler
import RecordModel

/// Tries a pull request that is valid as a merge commit with the other methods, which lose authors,
/// trailers and signatures.
struct MergeMethods: Sendable {
  /// The most commits for which a rebase is tried.
  private static let rebasedCommits: Int = 50

  private typealias Step = (tree: String, author: String, message: String)

  let merge: TrialMerge
  let review: CommitReview

  private var source: GitConfigSource { merge.source }
  private var head: CommitID { merge.head }
  private var target: CommitID { merge.target }
  private var request: PullRequestFacts { merge.request }
  private var repository: GitRepository { merge.repository }

  func failures(after live: LiveFiles) async throws -> [MergeFailure] {
    let commits: [CommitFacts] = try merge.commits().filter { $0.parents.count == 1 }
    let hasRules: Bool = try [live.commit, head].contains {
      try readSettings(repository.tree(of: $0))?.needsHistory != false
    }
    let isBaseLive: Bool = try await live == LiveFiles(source.resolve(target.text))
    let mayFail: Bool =
      hasRules || !isBaseLive || request.title != nil || commits.contains { !$0.trailers.isEmpty }
    guard mayFail || commits.count > 1, !commits.isEmpty,
      let merged: String = try repository.mergedTree(of: target, and: head)
    else { return [] }
    var found: [MergeFailure] =
      mayFail ? try await failures(ofSquashing: commits, into: merged, after: live) : []
    guard commits.count <= Self.rebasedCommits else {
      return mayFail ? found + [.refused(.rebased, nil)] : []
    }
    // GitHub drops the commits that change nothing.
    let kept: [CommitFacts] = try commits.filter {
      try $0.tree != repository.facts(of: $0.parents[0]).tree
    }
    // A commit that conflicts on its own is left to the next one.
    let steps: [Step] = try kept.compactMap { facts in
      try (facts == kept.last ? merged : repository.mergedTree(of: target, and: facts.commit)).map {
        ($0, facts.author.email, facts.message)
      }
    }
    if mayFail, !steps.isEmpty || !isBaseLive,
      let error: Diagnostic = try await errors(in: steps, after: live).first
    {
      found.append(.refused(.rebased, error))
    } else if steps.count > 1, isBaseLive,
      // With accounts, the commits of a rebase share one revision.
      try readSettings(repository.tree(of: live.commit))?.accounts.isEmpty != false,
      case (let review, let tip) = try await adding(steps),
      let key: ConfigPath = try await review.draft(upTo: tip, after: live.commit)
    {
      found.append(.draft(key))
    }
    return found
  }

  /// A squash has the pull request's opener and title. An unknown opener owns nothing, and an unknown title says nothing.
  private func failures(
    ofSquashing commits: [CommitFacts], into tree: String, after live: LiveFiles
  ) async throws -> [MergeFailure] {
    let only: CommitFacts? = request.keepsSingleMessage && commits.count == 1 ? commits[0] : nil
    var message: String = only?.message ?? request.title ?? "Squashed pull request"
    // An account's approval covers the trailers of the commits that were reviewed, which a squash can't lose.
    if case let approvals = merge.approvals, !approvals.isEmpty,
      try readSettings(repository.tree(of: live.commit))?.accounts.isEmpty == false
    {
      message += "\n\n" + Approval.line(for: approvals)
    }
    let all: [Diagnostic] = try await errors(
      in: [(tree, request.opener ?? "", message)], after: live)
    var found: [MergeFailure] = []
    if let denial: Diagnostic = all.first(where: { $0.code == .ownerDenied }) {
      found.append(request.opener.map { .opener($0, denial) } ?? .unknownOpener)
    }
    guard let error: Diagnostic = all.first(where: { $0.code != .ownerDenied }) else {
      // Without its claim, a revert is valid but no longer passes a freeze.
      let losesClaim: Bool =
        only == nil && commits.allSatisfy(\.claimsRevert)
        && request.title.map(CommitFacts.isRevertTitle) == false
      return found + (losesClaim ? [.title("Revert", nil)] : [])
    }
    let isRevert: Bool =
      commits.allSatisfy(\.claimsRevert) || request.title.map(CommitFacts.isRevertTitle) == true
    // A rollback needs no waiver, except to declassify a secret.
    let lacksClaim =
      isRevert && error.code != .secretDeclassified
      && (only?.title ?? request.title).map(CommitFacts.isRevertTitle) != true
    let word = lacksClaim ? "Revert" : error.code.waiver?.tag
    if let word, only != nil { return found + [.subject(word, error)] }
    if let word { return found + [.title(word, request.title == nil ? nil : error)] }
    // A revert that its author may not make doesn't pass the refused commits before it.
    let dependsOnOpener: Bool =
      try request.opener == nil && readSettings(repository.tree(of: live.commit))?.hasOwners == true
      && commits.allSatisfy(\.claimsRevert)
    return dependsOnOpener ? [.unknownOpener] : found + [.refused(.squashed, error)]
  }

  /// Adds commits to the target, and returns the errors of the last one.
  private func errors(in steps: [Step], after live: LiveFiles) async throws -> [Diagnostic] {
    let (review, tip) = try await adding(steps)
    guard tip != live.commit else { return [] }
    return try await review.judge(tip, on: live).diagnostics.filter { $0.severity == .error }
  }

  private func adding(_ steps: [Step]) async throws -> (review: CommitReview, tip: CommitID) {
    var source: GitConfigSource = source
    var tip: CommitID = target
    for step in steps {
      let email: String = oneLine(step.author).filter { !"<>".contains($0) }
      tip = try repository.commit(
        .tree(step.tree), onto: tip, by: "configsync", email: email.isEmpty ? "unknown" : email,
        message: step.message + "\n")
      source.trialCommits.insert(tip)
    }
    var trial: CommitReview = review
    trial.source = source
    return (trial, try await source.resolve(tip.text))
  }
}

extension CommitFacts {
  fileprivate var message: String { subject + "\n\n" + (body ?? "") }
}
