import Compiler
import RecordModel

/// The commits that would go live together: the refused ones since the live commit, and the one that is validated.
struct PendingCommits {
  /// A commit on the first-parent chain, which stands for everything that it adds to `base`.
  struct Step {
    var facts: CommitFacts
    /// The previous step, or the commit that the first one is compared with; nil for a root commit.
    var base: CommitID?
    /// True if the step stands for `PendingCommits.stepLimit` or more refused commits.
    var isFolded: Bool = false

    /// The approval that covers the step. A folded one needs a range, because whoever approves a single commit
    /// has not reviewed the earlier ones.
    var approval: Approval {
      if isFolded, let base {
        .range(after: base, through: facts.commit)
      } else {
        .commit(facts.commit)
      }
    }
  }

  /// Limit of refused commits that are told apart. From this number on, they count as one step without an author.
  static let stepLimit: Int = 50

  /// The refused commits, oldest first; empty if the first parent does not descend from the live commit.
  let refused: [Step]
  /// The commit that is validated.
  let latest: Step
  let source: any ConfigSource

  var steps: [Step] { refused + [latest] }

  /// - Parameters:
  ///   - head: the live commit; nil before the first.
  ///   - base: the commit that `facts` is compared with.
  init(
    upTo facts: CommitFacts, after head: CommitID?, base: CommitID?, in source: any ConfigSource
  ) async throws {
    self.source = source
    var chain: [CommitID] = []
    if let head, let parent = facts.parents.first, parent != head,
      try await source.isAncestor(head, of: parent)
    {
      let limit: Int = PendingCommits.stepLimit
      for commit in try await source.firstParents(from: parent, until: head, limit: limit) {
        guard try await source.isAncestor(head, of: commit) else { break }
        chain.append(commit)
      }
    }
    let isFolded: Bool = chain.count == PendingCommits.stepLimit
    var refused: [Step] = []
    for commit in chain.prefix(isFolded ? 1 : chain.count).reversed() {
      refused.append(
        Step(
          facts: try await source.facts(of: commit), base: refused.last?.facts.commit ?? base,
          isFolded: isFolded))
    }
    self.refused = refused
    latest = Step(facts: facts, base: refused.last?.facts.commit ?? base)
  }

  /// Returns the step that the next commit must approve or revert to repair this one. Once steps are folded, it
  /// includes the latest commit.
  func stepToRepair(_ step: Step) -> Step {
    guard let folded = refused.first, folded.isFolded else { return step }
    return Step(facts: latest.facts, base: folded.base, isFolded: true)
  }

  /// Returns the commit of a step and the commits that it merges or stands for, oldest first.
  func commits(of step: Step) async throws -> [CommitFacts] {
    if step.facts.parents == (step.base.map { [$0] } ?? []) { return [step.facts] }
    var found: [CommitFacts] = []
    for commit in try await source.commits(reachableFrom: step.facts.commit, butNotFrom: step.base)
    {
      found.append(try await source.facts(of: commit))
    }
    return found
  }

  /// Returns the trailers of the latest commit, of those that it merges, and of the earlier ones of its pull request.
  func trailers(given request: MergedPullRequest?) async throws -> [CommitFacts.Trailer] {
    let earlier: [CommitFacts] = refused.map(\.facts).filter {
      request?.commits.contains($0.commit) == true
    }
    return try await (earlier + commits(of: latest)).flatMap(\.trailers)
  }

  /// Returns the addresses behind each approval in the pending commits.
  func approvers(given signatures: [CommitID: SignatureVerdict]?) async throws -> [Approval:
    [String]]
  {
    var approvers: [Approval: [String]] = [:]
    for step in steps {
      for facts in try await commits(of: step) {
        for approved in Approval.all(in: facts.trailers) {
          approvers[approved, default: []] += facts.addresses(given: signatures) ?? []
        }
      }
    }
    return approvers
  }

  /// Returns the refused commits with their authors and approvers, latest first.
  ///
  /// - Parameter signatures: nil unless signatures are required. Then an unverified address counts for nothing.
  func carried(signatures: [CommitID: SignatureVerdict]?) async throws -> [CarriedCommit] {
    guard let live: CommitID = refused.first?.base else { return [] }
    let hasOwners: Bool = readSettings(try await source.tree(of: live))?.hasOwners ?? true
    // Listing merged commits can deepen a shallow clone, so it is skipped if no approval can matter.
    let approvers: [Approval: [String]] = hasOwners ? try await approvers(given: signatures) : [:]
    var carried: [CarriedCommit] = []
    for step in refused {
      let author: CarriedCommit.Author =
        step.isFolded
        ? .several(suggesting: stepToRepair(step).approval)
        : step.facts.addresses(given: signatures).map { .known($0) } ?? .unverified
      carried.append(
        CarriedCommit(
          step.facts, by: author, approvedBy: approvers[step.approval] ?? [],
          try await source.tree(of: step.facts.commit)))
    }
    return carried.reversed()
  }
}
