package import Reconciler
package import RecordModel
package import Records

/// Says whether a new commit is live, and if not, which command makes it so.
package struct DeliveryProgress {
  package enum Location: Equatable, Sendable {
    /// On the branch that the source follows, as far as that is known.
    case published(branch: String)
    /// Only in the clone.
    case local
    /// On a branch other than the one that the source follows.
    case otherBranch(followed: String)
    /// In a repository other than the one that the source follows, such as a fork.
    case otherRepository(followed: String)
    case pullRequest(url: String)
  }

  /// The name of the commit in messages, such as "rollback".
  private let noun: String
  private let commit: CommitID
  private let location: Location
  private let source: SourceStatus?
  /// True if an owner has to approve the pull request.
  package var needsApproval: Bool = false
  /// True if there is no source because the cluster can't be read.
  package var isClusterSilent: Bool = false
  /// The freeze that will hold the commit.
  package var freeze: Freeze?

  /// - Parameter source: nil if the cluster is unreachable or has no source for the repository.
  package init(of noun: String, _ commit: CommitID, at location: Location, source: SourceStatus?) {
    self.noun = noun
    self.commit = commit
    self.location = location
    self.source = source
  }

  /// True if the commit is on its way to a running reconciler.
  package var canGoLive: Bool {
    switch location {
    case .published, .pullRequest, .otherRepository: source?.reconciler != nil
    case .local, .otherBranch: false
    }
  }

  /// Returns the summary of a rollback for a source with staged rollouts.
  package func summary(atGate outcome: SourceOutcome) -> String {
    let name: String = if case .pullRequest = location { "COMMIT" } else { commit.short }
    let skip: String =
      "run 'configsync rollout approve \(name) --skip --source \(source?.name ?? "NAME") --reason TEXT'"
    switch outcome {
    case .queued:
      return
        "not live yet: the rollback waits behind another commit's rollout. To apply it now, \(skip)"
    case .staged:
      return
        "not live yet: the rollback has to bake, because it carries other waiting changes, or its values "
        + "were not live recently or were rolled back themselves. To apply it now, \(skip)"
    case .refused, .rolloutFailed:
      return "not live: 'configsync show \(name)' says why it is refused or held"
    case .unseen, .waiting, .live, .skipped, .rolledBack, .removed, .stopped, .unknown:
      return "\(summary). If it has to bake, \(skip)"
    }
  }

  package var summary: String {
    var steps: [String] = []
    switch location {
    case .otherBranch(let followed):
      return "not live: the source follows '\(followed)'; repeat the command with --push"
    case .otherRepository(let followed):
      return "not confirmed: the source follows \(followed), which is not where the \(noun) went; "
        + "unless that is a mirror, repeat the command with --repo \(followed)"
    case .pullRequest(let url):
      steps = (needsApproval ? ["get an owner's approval"] : []) + ["merge \(url)"]
    case .local: steps = ["run 'git push'"]
    case .published(let branch) where source == nil:
      return "not confirmed: the \(noun) is on '\(branch)', but "
        + (isClusterSilent ? "the cluster can't be read" : "no source was found that follows it")
        + "; check with 'configsync wait \(commit.short)'"
    case .published: break
    }
    if let source {
      let option: String = "--source \(source.name)"
      if source.mode == .rolledBack {
        steps.append(
          "the source resumes once a valid commit includes its emergency rollback; check 'configsync status'"
        )
      } else if source.mode == .suspended {
        steps.append("run 'configsync resume \(option) --reason TEXT'")
      } else if let state: StateRecord = source.state, state.kind != .frozen {
        steps.append("see why the source is \(state.kind.rawValue) with 'configsync status'")
      }
      if let freeze { steps.append("wait for the freeze to end at \(freeze.endText)") }
      if source.reconciler == nil {
        steps.append(
          "run 'configsync apply \(option)' in an up-to-date clone (no reconciler is running)")
      } else if steps.isEmpty {
        steps.append(
          "the reconciler applies it at its next poll, or now with 'configsync sync \(option)'")
      }
    }
    return "not live yet: " + steps.joined(separator: ", then ")
  }
}
