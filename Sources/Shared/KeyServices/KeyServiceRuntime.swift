import Foundation
import HostSystem
import Synchronization

/// The network, the clocks and the sessions that all clients of Vault and AWS in a process share.
///
/// Settings are parsed again for each check, so a client is a plain value and its token lives here.
final class KeyServiceRuntime: Sendable {
  typealias Transport = @Sendable (ServiceRequest) async -> Result<ServiceResponse, KeyServiceError>

  @TaskLocal static var current: KeyServiceRuntime = .system()

  let vaultSessions: SessionTable<Vault, VaultSession> = SessionTable()
  let awsSessions: SessionTable<AWSSession.Identity, AWSSession> = SessionTable()
  let uptime: @Sendable () -> Duration
  let date: @Sendable () -> Date
  private let sleep: @Sendable (Duration) async throws -> Void
  private let transport: Transport

  init(
    uptime: @escaping @Sendable () -> Duration, date: @escaping @Sendable () -> Date,
    sleep: @escaping @Sendable (Duration) async throws -> Void, transport: @escaping Transport
  ) {
    self.uptime = uptime
    self.date = date
    self.sleep = sleep
    self.transport = transport
  }

  /// Sends a request once.
  func send(_ request: ServiceRequest) async throws(KeyServiceError) -> ServiceResponse {
    try await transport(request).get()
  }

  func sendWithRetries(_ request: ServiceRequest) async throws(KeyServiceError) -> ServiceResponse {
    try await retrying { () throws(KeyServiceError) in try await send(request) }
  }

  /// Repeats `attempt` while it fails transiently, and returns its last response, whatever the status.
  func retrying(
    times retries: Int = KeyServiceLimits.retries,
    _ attempt: () async throws(KeyServiceError) -> ServiceResponse
  ) async throws(KeyServiceError) -> ServiceResponse {
    let end: Duration = uptime() + KeyServiceLimits.retryWindow
    var backoff: Backoff = Backoff(
      initial: KeyServiceLimits.retryDelay, maximum: KeyServiceLimits.retryWindow,
      jitter: Backoff.narrowJitter)
    while true {
      let result: Result<ServiceResponse, KeyServiceError> = await .catching(attempt)
      let isTransient: Bool =
        switch result {
        case .success(let response): response.isTransient
        case .failure(let error): error.isTransient
        }
      guard isTransient, backoff.failures < retries else { return try result.get() }
      let delay: Duration = max(backoff.next(), (try? result.get())?.retryAfter ?? .zero)
      // A cancelled task reports the last result.
      guard uptime() + delay <= end, (try? await sleep(delay)) != nil else {
        return try result.get()
      }
    }
  }

  private static func system() -> KeyServiceRuntime {
    let start: ContinuousClock.Instant = .now
    return KeyServiceRuntime(
      uptime: { .now - start }, date: { Date() }, sleep: { try await Task.sleep(for: $0) },
      transport: { await $0.exchange() })
  }
}

/// A bounded table of shared sessions.
final class SessionTable<Key: Hashable & Sendable, Session: Sendable>: Sendable {
  private struct State {
    var entries: [Key: (session: Session, lastUse: UInt64)] = [:]
    var uses: UInt64 = 0
  }

  private let state: Mutex<State> = Mutex(State())

  func session(for key: Key, create: @Sendable () -> Session) -> Session {
    state.withLock { state in
      let session: Session = state.entries[key]?.session ?? create()
      state.uses += 1
      state.entries[key] = (session, state.uses)
      if state.entries.count > KeyServiceLimits.sessions,
        let oldest: Key = state.entries.min(by: { $0.value.lastUse < $1.value.lastUse })?.key
      {
        state.entries[oldest] = nil
      }
      return session
    }
  }
}

extension Result where Failure == KeyServiceError {
  static func catching(_ body: () async throws(KeyServiceError) -> Success) async -> Result {
    do { return .success(try await body()) } catch { return .failure(error) }
  }
}
