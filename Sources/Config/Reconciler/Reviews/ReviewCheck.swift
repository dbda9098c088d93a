import Compiler
import RecordModel

/// The reason why a commit that is otherwise valid can't go live on the provider's answers so far.
struct ReviewDoubt: Sendable {
  /// The errors with which it is refused, if it comes to that.
  var errors: [Diagnostic] = []
  /// The commits that lack an approval.
  var culprits: [CommitID] = []
  /// The commits and names about which another answer could end the doubt.
  var commits: [CommitID] = []
  var names: Set<Account> = []
  /// The names whose answers are missing, or older than the approval that they decide on.
  var outdatedNames: Set<Account> = []
  /// The reason why an approval can be neither confirmed nor ruled out; nil if there is none.
  var problem: String?
  /// True if the problem lies with the token or the provider, and so can be fixed.
  var isMisconfigured: Bool = false

  func isAnswered(by facts: ReviewFacts) -> Bool {
    outdatedNames.isEmpty && commits.allSatisfy { facts.pullRequests[$0] != nil }
  }

  /// Returns true if the commit is refused. Only an answer refuses it, never the lack of one.
  func refuses(given facts: ReviewFacts) -> Bool {
    problem == nil && isAnswered(by: facts)
      && commits.allSatisfy { commit in
        // A later commit may be the merge that answers for a culprit.
        facts.pullRequests[commit].map {
          $0.isSettled || $0.value != nil && !culprits.contains(commit)
        }
          == true
      }
  }
}

/// Compares the reviews that a commit needs with the approvals of the pull requests since the live commit.
struct ReviewCheck {
  /// The knowledge about one commit of the branch's first-parent history.
  enum Evidence {
    /// It isn't merged yet, or nobody can ask. The payload has its trailers.
    case presumed(endorsing: Set<Approval>)
    /// The provider hasn't answered.
    case unknown
    /// The pull request that brought all of its change, if any, and the time since which that is known.
    case known(MergedPullRequest?, since: Duration)
  }

  struct Step {
    let commit: CommitID
    /// The trailer that answers for it.
    let approval: Approval
    let evidence: Evidence
  }

  /// The needs that depend on a presumed review. `approval` is set if that must come with a trailer.
  private(set) var open: [ReviewNeed] = []
  private var found: ReviewDoubt = .init()
  private let steps: [Step]
  private let facts: ReviewFacts

  /// - Parameter steps: oldest first.
  init(_ needs: [ReviewNeed], of steps: [Step], given facts: ReviewFacts) {
    self.steps = steps
    self.facts = facts
    for need in needs { check(need) }
  }

  /// Nil if the commit may go live.
  var doubt: ReviewDoubt? { found.errors.isEmpty ? nil : found }

  /// Requires that the provider knows each name that the commit adds to `owners`.
  mutating func check(added names: Set<Account>, in settings: Settings) {
    for name in names.sorted() {
      var cause: String = "the Git provider has not answered"
      switch facts.names[name]?.value {
      case .members: continue
      case .unresolved(let text), .denied(let text): cause = text
      case nil: found.outdatedNames.insert(name)
      }
      found.names.insert(name)
      found.errors.append(settings.error(aboutOwner: name, cause))
    }
  }

  private mutating func check(_ need: ReviewNeed) {
    // The commit's own pull request can meet the need, and so can a later one with its trailer.
    let candidates: ArraySlice<Step> = steps.drop { $0.commit != need.commit }
    var doubt: ReviewDoubt = found
    var presumed: ReviewNeed?
    for step in candidates {
      let trailer: Approval? = step.commit == need.commit ? nil : candidates.first?.approval
      switch step.evidence {
      case .presumed(let endorsed):
        guard presumed == nil, trailer.map(endorsed.contains) ?? true else { continue }
        presumed = need
        presumed?.approval = trailer
      case .unknown: doubt.commits.append(step.commit)
      case .known(let request, let since):
        doubt.commits.append(step.commit)
        let approvers: [Account] = (request?.approvals ?? [])
          .filter { $0.covers(trailer) }.map(\.account)
        if isMet(need, by: approvers, of: request, since: since, noting: &doubt) { return }
      }
    }
    if let presumed { return open.append(presumed) }
    doubt.errors.append(need.denial)
    doubt.culprits += candidates.prefix(1).map(\.commit)
    found = doubt
  }

  private func isMet(
    _ need: ReviewNeed, by approvers: [Account], of request: MergedPullRequest?, since: Duration,
    noting doubt: inout ReviewDoubt
  ) -> Bool {
    if let problem: String = request?.problem {
      (doubt.problem, doubt.isMisconfigured) = (problem, true)
      return false
    }
    guard !approvers.isEmpty else { return false }
    for owner in need.owners {
      guard owner.team != nil else {
        if approvers.contains(owner) { return true }
        continue
      }
      // Someone who has left the team before the merge doesn't count. Leaving later, as in a freeze, does no harm.
      if approvers.contains(where: { facts.memberships[owner]?[$0].map { $0 >= since } == true }) {
        return true
      }
      doubt.names.insert(owner)
      guard let answer = facts.names[owner], answer.latest >= since else {
        doubt.outdatedNames.insert(owner)
        continue
      }
      if let cause = answer.value.problem { doubt.problem = "\(owner): \(cause)" }
      if case .denied = answer.value { doubt.isMisconfigured = true }
    }
    return false
  }
}
