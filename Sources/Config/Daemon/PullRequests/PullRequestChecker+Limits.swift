import HostSystem

extension PullRequestChecker {
  enum Limits {
    /// Shortest time between two rounds, which protects the provider's rate limit.
    static let spacing: Duration = .seconds(3)
    /// Validations in a round. The remaining pull requests follow in the next one.
    static let validationsPerRound: Int = 20
    /// Time after which a failed validation or a rejected status is retried.
    static let retryDelay: Duration = .seconds(60)
    /// Delays after failed rounds.
    static let backoff: Backoff = Backoff(
      initial: spacing, maximum: .seconds(300), jitter: Backoff.narrowJitter)
    /// Delays between looks for the pipeline of a merge request at GitLab, which may never get one.
    static let pipelineBackoff: Backoff = .init(initial: spacing, maximum: .seconds(3600))
    /// Time that each head adds between two reads of a merge request's pipeline, which bounds their rate.
    static let pipelineSpacing: Duration = .milliseconds(500)
  }
}
