/// The open pull requests of one repository. All of its sources share the list, and a pause that
/// the Git provider asks for.
package actor PullRequestList {
  package struct Listing: Sendable {
    package let requests: [OpenPullRequest]
    package let startedAt: ContinuousClock.Instant
  }

  private let responses: ResponseCache = .init()
  private var latest:
    (startedAt: ContinuousClock.Instant, task: Task<[OpenPullRequest], any Error>)?
  private var resumesAt: ContinuousClock.Instant = .now

  package init() {}

  /// The time that is left of the provider's pause.
  package var remainingPause: Duration { max(.zero, resumesAt - .now) }

  package func pause(for duration: Duration) { resumesAt = max(resumesAt, .now + duration) }

  /// Returns a listing that started after `time`, and requests one only if there is none.
  package func listing(after time: ContinuousClock.Instant, from client: ForgeClient) async throws
    -> Listing
  {
    guard remainingPause == .zero else {
      throw OutgoingError("the Git provider has asked for a pause")
    }
    // The task belongs to all callers, which are cancelled together when the process stops.
    let current =
      latest.flatMap { $0.startedAt > time ? $0 : nil } ?? (
        startedAt: .now, task: Task { try await read(from: client) }
      )
    latest = current
    return try await withTaskCancellationHandler {
      Listing(requests: try await current.task.value, startedAt: current.startedAt)
    } onCancel: {
      current.task.cancel()
    }
  }

  private func read(from client: ForgeClient) async throws -> [OpenPullRequest] {
    do {
      return try await client.caching(in: responses).openPullRequests()
    } catch {
      latest = nil
      pause(for: ForgeClient.pause(after: error) ?? .zero)
      throw error
    }
  }
}
