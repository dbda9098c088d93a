import Checkout
import GitSource
import RecordModel

/// A commit that was planned on top of a branch.
protocol PlannedCommit {
  /// Nil if the branch has the change already.
  var newCommit: CommitID? { get }
  /// Nil unless the commit needs the approval of an owner.
  var approval: OwnerApproval? { get set }
  /// See `ProposalBranch`.
  func purpose(in repository: GitRepository) throws -> [UInt8]
}

/// The place where a planned commit has gone.
package enum Handover: Equatable, Sendable {
  /// The branch had the change already, or this is a dry run.
  case nothing
  /// The commit is on the checked-out branch.
  case committed
  case pushed(branch: String)
  /// If it is not new, the pull request has another commit with the same purpose.
  case proposed(url: String, isNew: Bool)

  package var isPushed: Bool { if case .pushed = self { true } else { false } }
  package var pullRequest: String? { if case .proposed(let url, _) = self { url } else { nil } }
}

extension Delivery {
  /// The most pushes of one commit. Each one that loses a race is planned again, on top of the winner.
  static let pushAttempts: Int = 20

  /// Pushes a commit, or opens its pull request.
  ///
  /// - Parameters:
  ///   - plan: becomes the plan that was published.
  ///   - replan: plans the commit on a branch that has got other commits.
  func publish<Plan: PlannedCommit>(
    _ plan: inout Plan, to branch: DeliveryBranch,
    replanning replan: (DeliveryBranch) async throws -> Plan
  ) async throws -> Handover {
    var remote: DeliveryBranch = branch
    for _ in 0..<Self.pushAttempts {
      guard let commit: CommitID = plan.newCommit else { return .nothing }
      if let kind: ForgeKind = route.provider {
        return try await propose(commit, of: &plan, to: remote, at: kind)
      }
      guard let moved: DeliveryBranch = try await push(commit, to: remote) else {
        return .pushed(branch: remote.name)
      }
      remote = moved
      plan = try await replan(moved)
    }
    throw OperationError(
      .unknown,
      "nothing was written: '\(oneLine(remote.name))' got other commits during all \(Self.pushAttempts) attempts; retry"
    )
  }

  /// Returns nil once the branch has the commit, or else the branch on which another push came first.
  private func push(_ commit: CommitID, to remote: DeliveryBranch) async throws -> DeliveryBranch? {
    do {
      switch try await remote.push(commit) {
      case .overtaken(let current): return current
      case .pushed(let problem):
        if let problem {
          tell("note: this clone was not updated: \(problem); run 'git pull --rebase'")
        }
        return nil
      }
    } catch {
      throw OperationError(
        .unknown,
        "the \(noun) is not live: \(error). If '\(oneLine(remote.name))' is "
          + "protected, replace --push with --pull-request github, gitlab or gitea; otherwise retry"
      )
    }
  }

  /// Pushes the commit to a new branch, and opens its pull request, unless one with the same purpose is open.
  private func propose(
    _ commit: CommitID, of plan: inout some PlannedCommit, to destination: DeliveryBranch,
    at kind: ForgeKind
  ) async throws -> Handover {
    let facts: CommitFacts = try destination.repository.facts(of: commit)
    let draft = PullRequestDraft(
      of: facts, into: destination.name, purpose: try plan.purpose(in: destination.repository))
    let client: Result<ForgeClient, any Error>
    do {
      client = .success(try await provider.client(of: kind, for: destination))
    } catch {
      client = .failure(error)
    }
    do {
      if let open: PullRequestDraft.Duplicate = try await draft.duplicate(at: client.get()) {
        if let warning: String = open.warning {
          tell("warning: \(open.url) is open already, but \(warning)")
        }
        return .proposed(url: open.url, isNew: false)
      }
    } catch {
      // A rollback's branch is pushed anyway, and the second request reports the error.
      guard subject == .rollback else {
        throw OperationError(.unknown, "nothing was written: can't open a pull request: \(error)")
      }
    }
    try await destination.push(commit, as: draft.branch)
    plan.approval?.branch = draft.branch
    let text: String = [facts.body, plan.approval?.markdown(for: draft.branch)].compactMap(\.self)
      .joined(separator: "\n\n")
    do {
      let (url, problem) = try await draft.open(
        at: client.get(), text: text, review: plan.approval?.review)
      if let problem { tell("warning: " + problem) }
      return .proposed(url: url, isNew: true)
    } catch {
      throw OperationError(
        .unknown,
        "can't open a pull request: \(error). The \(noun) is not live: it was pushed as the branch "
          + "'\(draft.branch)', which must be merged into '\(oneLine(destination.name))'")
    }
  }
}
