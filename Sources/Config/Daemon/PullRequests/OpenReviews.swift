import Checkout
import Compiler
import Foundation
import GitSource
import Reconciler
import RecordModel

/// The approvals of the open pull requests that need one.
///
/// A review updates its pull request in the provider's list, so an idle one costs no request.
actor OpenReviews {
  private struct Entry {
    let request: OpenPullRequest
    let readAt: Date
    let approvals: ProviderApprovals
  }

  /// The comparison of an approval with a head's change.
  private struct Confirmation {
    let result: Result<PullRequestApproval, ApprovalLapse>
    let requiresWriteAccess: Bool
  }

  /// The time after which an approver's access is read again.
  private static let accessPeriod: Duration = .seconds(60)

  private var entries: [Int: Entry] = [:]
  private var confirmed: [CommitID: [ProviderApproval: Confirmation]] = [:]
  /// The recent answers about the access of approvers.
  private var access: [Account: (isReadOnly: Bool, readAt: ContinuousClock.Instant)] = [:]
  private let responses: ResponseCache = .init()

  /// Forgets all other pull requests and heads.
  func keep(_ open: [OpenPullRequest], heads: Set<CommitID>) {
    let numbers = Set(open.map(\.number))
    entries = entries.filter { numbers.contains($0.key) }
    confirmed = confirmed.filter { heads.contains($0.key) }
    access = access.filter { .now < $0.value.readAt + Self.accessPeriod }
  }

  /// Notes that a head's change is now one against another base.
  func forget(_ head: CommitID) { confirmed[head] = nil }

  /// Returns the status of a valid head. Of several pull requests with that head, the worst decides.
  func status(
    of head: CommitID, in requests: [OpenPullRequest], into branch: String,
    after result: MergeCheck.Result, asking forge: ForgeClient, _ provider: ReviewProvider
  ) async throws -> CommitStatus {
    guard let (needs, change) = result.review else { return result.status }
    // The list may not have a merge queue's pull request yet.
    guard !requests.isEmpty else { return result.pending(for: .init(for: needs, opener: nil)) }
    // GitHub doesn't document what it reports after merging a stack at once, so no review could be confirmed.
    guard requests.allSatisfy({ $0.base == branch }) else {
      return result.pending(
        "merge the pull requests below this one first, because the stack needs a review")
    }
    let teams: [Account] = Set(needs.flatMap(\.owners)).filter { $0.team != nil }.sorted()
    for request in requests {
      let earlier: ProviderApprovals? = entries[request.number]?.approvals
      let listed: ProviderApprovals = try await approvals(of: request, from: forge)
      if let problem: String = listed.problem {
        return result.pending("can't confirm the review: " + problem)
      }
      var reviews = listed.lapsed.mapValues(Result<PullRequestApproval, ApprovalLapse>.failure)
      for approval in listed.all {
        if listed != earlier { access[approval.account] = nil }
        do {
          reviews[approval.account] = try await confirm(approval, of: head, change, asking: forge)
        } catch is GitError {
          // The next round tries again.
          reviews[approval.account] = .failure(.unfetchable)
        }
      }
      if !reviews.isEmpty {
        try await provider.resolve(
          teams.filter { listed != earlier || !provider.cache.facts.hasAnswer(about: $0) })
      }
      let facts: ReviewFacts = provider.cache.facts
      var wait = MissingReview(
        for: needs, opener: request.opener, reviews: reviews, isOwner: facts.isOwner)
      guard !wait.unmet.isEmpty else { continue }
      let awaited = wait.unmet.flatMap(\.owners).filter { $0.team != nil }
      // Nobody is known to be outside a team that can't be read.
      if let cause = facts.unresolvedNames.first(where: { text in
        awaited.contains { text.hasPrefix("\($0): ") }
      }), !reviews.isEmpty {
        wait.remarks = ["can't resolve " + cause]
      }
      if listed.includesOpener { wait.remarks.append("the opener's approval doesn't count") }
      return result.pending(for: wait)
    }
    return result.status
  }

  private func confirm(
    _ approval: ProviderApproval, of head: CommitID, _ change: ReviewedChange,
    asking forge: ForgeClient
  ) async throws -> Result<PullRequestApproval, ApprovalLapse> {
    let account = approval.account
    let found: Confirmation
    if let known = confirmed[head]?[approval] {
      found = known
    } else {
      found = Confirmation(
        result: try await change.confirm(approval),
        requiresWriteAccess: try change.requiresWriteAccess(of: account))
      confirmed[head, default: [:]][approval] = found
    }
    guard found.requiresWriteAccess else { return found.result }
    if access[account] == nil {
      let isReadOnly = try await forge.caching(in: responses).isReadOnly(account)
      access[account] = (isReadOnly, .now)
    }
    return access[account]?.isReadOnly == true ? .failure(.readOnly) : found.result
  }

  private func approvals(of request: OpenPullRequest, from forge: ForgeClient) async throws
    -> ProviderApprovals
  {
    if let known: Entry = entries[request.number], known.request == request,
      known.readAt > (request.updatedAt ?? .distantPast) + forge.updateBlindness
    {
      return known.approvals
    }
    let now = Date()
    let found: ProviderApprovals = try await forge.approvals(
      ofPullRequest: request.number, by: request.opener, from: request.ownBranch)
    entries[request.number] = Entry(request: request, readAt: now, approvals: found)
    return found
  }
}

extension MergeCheck.Result {
  func pending(for wait: MissingReview) -> CommitStatus {
    pending(wait.text(after: emptying.map { "it " + $0 }))
  }

  fileprivate func pending(_ text: String) -> CommitStatus {
    CommitStatus(.pending, context: status.context, description: text)
  }
}
