import Foundation

/// The cached credentials of one source, and the time to refresh them.
struct AWSCredentialCache {
  private var credentials: AWSCredentials?
  private var failure: KeyServiceError?
  private var refreshTime: Date = .distantPast

  /// Returns the result for a request; nil if credentials must be fetched first.
  func result(at now: Date) -> Result<AWSCredentials, KeyServiceError>? {
    guard now < refreshTime else { return nil }
    return credentials.map(Result.success) ?? failure.map(Result.failure)
  }

  /// Notes a fetch, and returns the result for the requests that waited for it. If it failed, the
  /// previous credentials are used until they expire.
  mutating func note(_ fetched: Result<AWSCredentials, KeyServiceError>, at now: Date)
    -> Result<AWSCredentials, KeyServiceError>
  {
    switch fetched {
    case .success(let next):
      credentials = next
      failure = nil
      let lifetime: TimeInterval? = next.expiry?.timeIntervalSince(now)
      let usable: TimeInterval? = lifetime.map { $0 - min(AWSLimits.refreshMarginSeconds, $0 / 2) }
      refreshTime = now + (usable ?? AWSLimits.cacheSeconds)
    case .failure(let error):
      if let credentials, credentials.expiry ?? .distantFuture > now {
        refreshTime = min(now + AWSLimits.refreshRetrySeconds, credentials.expiry ?? .distantFuture)
        return .success(credentials)
      }
      credentials = nil
      failure = error
      refreshTime = now + AWSLimits.failureSeconds
    }
    return fetched
  }

  /// Drops credentials that AWS no longer accepts.
  mutating func discard(_ rejected: AWSCredentials) {
    if credentials == rejected { self = AWSCredentialCache() }
  }
}

/// The credentials that all requests of one identity share. At most one fetch is in flight.
actor AWSSession {
  struct Identity: Hashable, Sendable {
    var source: AWSCredentialSource
    var tokenService: AWSEndpoint
  }

  private static let staleCredentialCodes: [String?] = [
    "ExpiredToken", "ExpiredTokenException", "InvalidClientTokenId", "UnrecognizedClientException",
  ]

  private let identity: Identity
  private var cache: AWSCredentialCache = AWSCredentialCache()
  /// The fetch in flight. It belongs to no request, so that a cancelled one doesn't fail the others.
  private var flight: Task<Result<AWSCredentials, KeyServiceError>, Never>?

  private init(_ identity: Identity) { self.identity = identity }

  static func shared(_ identity: Identity) -> AWSSession {
    KeyServiceRuntime.current.awsSessions.session(for: identity) { AWSSession(identity) }
  }

  /// Signs and sends a request. If AWS rejects the credentials as expired, it fetches new ones once.
  func send(_ request: ServiceRequest, service: AWSEndpoint.Service, region: String)
    async throws(KeyServiceError) -> ServiceResponse
  {
    func send(with credentials: AWSCredentials) async throws(KeyServiceError) -> ServiceResponse {
      var signed: ServiceRequest = request
      credentials.sign(
        &signed, service: service.rawValue, region: region, at: KeyServiceRuntime.current.date())
      return try await KeyServiceRuntime.current.sendWithRetries(signed)
    }
    let used: AWSCredentials = try await credentials()
    let response: ServiceResponse = try await send(with: used)
    guard response.status != 200, AWSSession.staleCredentialCodes.contains(response.awsErrorCode)
    else { return response }
    cache.discard(used)
    let next: AWSCredentials = try await credentials()
    return next == used ? response : try await send(with: next)
  }

  func credentials() async throws(KeyServiceError) -> AWSCredentials {
    if let cached = cache.result(at: KeyServiceRuntime.current.date()) { return try cached.get() }
    let task: Task<Result<AWSCredentials, KeyServiceError>, Never> =
      flight ?? Task { await fetch() }
    flight = task
    return try await task.value.get()
  }

  private func fetch() async -> Result<AWSCredentials, KeyServiceError> {
    defer { flight = nil }
    let fetched: Result<AWSCredentials, KeyServiceError>
    do {
      fetched = .success(try await identity.source.fetch(tokenService: identity.tokenService))
    } catch {
      fetched = .failure(error)
    }
    return cache.note(fetched, at: KeyServiceRuntime.current.date())
  }
}
