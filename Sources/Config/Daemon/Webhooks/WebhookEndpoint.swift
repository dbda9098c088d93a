public import GitSource
public import Reconciler
import Synchronization

/// The answer to a webhook, as an HTTP status.
public enum WebhookAnswer: Int, Hashable, Sendable {
  /// The webhook is valid: its source is fetched.
  case accepted = 202
  /// The same webhook came before, and has no effect now.
  case repeated = 200
  case unauthorized = 401
  case unknownSource = 404
  case wrongMethod = 405
  case tooMany = 429
}

/// An endpoint that receives webhooks at `/hooks/NAME`. A valid webhook makes the reconciler fetch
/// the source; its content is not used.
public final class WebhookEndpoint: Sendable {
  public struct Hook: Sendable {
    public var source: String
    public var verifier: WebhookVerifier
    public var doorbell: Doorbell
    /// The doorbells of the source's pull request checkers.
    var checkers: [Doorbell] = []
    /// The doorbells of the sources in other directories of the same repository.
    var siblings: [Doorbell] = []

    public init(source: String, verifier: WebhookVerifier, doorbell: Doorbell) {
      self.source = source
      self.verifier = verifier
      self.doorbell = doorbell
    }
  }

  /// Limit of a body, in bytes. GitHub has the same.
  public static let bodyLimit = 25 << 20
  /// Deliveries that are remembered. If more come within `memorySeconds`, all are forgotten, and
  /// repeated ones have an effect again.
  fileprivate static let rememberedDeliveries = 10_000
  /// Seconds in which a repeated delivery has no effect. An operator can have a forge repeat it
  /// later.
  fileprivate static let memorySeconds: Int64 = 600
  /// Limits of the deliveries to one source: the lasting rate, and the number at once.
  fileprivate static let ratePerSecond = 50.0
  fileprivate static let burst = 100.0

  fileprivate struct State {
    /// Times at which deliveries came, in seconds since 1970, by the first bytes of their digest.
    var seen: [UInt64: Int64] = [:]
    var buckets: [String: (tokens: Double, filled: Int64)] = [:]
  }

  private let hooks: [String: [Hook]]
  private let state = Mutex(State())
  private let now: @Sendable () -> Int64

  /// - Parameters:
  ///   - hooks: if a source has several, the first that accepts a request counts.
  ///   - now: returns the time in seconds since 1970.
  public init(_ hooks: [Hook], now: @escaping @Sendable () -> Int64) {
    self.hooks = Dictionary(grouping: hooks, by: \.source)
    self.now = now
  }

  /// Checks a webhook, and rings the doorbell of its source if it is valid and new.
  ///
  /// - Complexity: O(*n*) in the bytes of the body.
  public func answer(
    method: String, path: String, body: [UInt8], header: (_ name: String) -> String?
  ) -> WebhookAnswer {
    let now = now()
    guard path.utf8.starts(with: "/hooks/".utf8), let hooks = hooks[String(path.dropFirst(7))]
    else { return .unknownSource }
    guard method == "POST" else { return .wrongMethod }
    let known = hooks.first { $0.verifier.accepts(body, now: now, header: header) }
    // Requests without a valid secret end here, so that they can't use up the source's rate limit.
    guard let known else { return .unauthorized }
    let stamp = Array((header("x-configsync-timestamp") ?? "").utf8)
    let digest = WebhookVerifier.digest(of: Array(path.utf8) + [0] + stamp + [0] + body)
    let id: UInt64 = digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    let answer = state.withLock { state -> WebhookAnswer in
      guard state.take(at: now, from: known.source) else { return .tooMany }
      return state.remember(id, at: now) ? .accepted : .repeated
    }
    guard answer == .accepted else { return answer }
    for doorbell in [known.doorbell] + known.siblings + known.checkers { doorbell.ring(.source) }
    return .accepted
  }
}

extension WebhookEndpoint.State {
  /// Takes a delivery from the rate limit of a source.
  ///
  /// - Returns: false if the limit is reached.
  fileprivate mutating func take(at now: Int64, from source: String) -> Bool {
    var bucket = buckets[source] ?? (WebhookEndpoint.burst, now)
    // The clock may have been set back.
    let passed = max(0, now - bucket.filled)
    bucket.tokens = min(
      WebhookEndpoint.burst, bucket.tokens + Double(passed) * WebhookEndpoint.ratePerSecond)
    bucket.filled = now
    defer { buckets[source] = bucket }
    guard bucket.tokens >= 1 else { return false }
    bucket.tokens -= 1
    return true
  }

  /// Remembers a delivery.
  ///
  /// - Returns: false if the same one came within `memorySeconds`.
  fileprivate mutating func remember(_ digest: UInt64, at now: Int64) -> Bool {
    if let time = seen[digest], abs(now - time) <= WebhookEndpoint.memorySeconds { return false }
    if seen.count >= WebhookEndpoint.rememberedDeliveries {
      seen = seen.filter { abs(now - $0.value) <= WebhookEndpoint.memorySeconds }
      if seen.count >= WebhookEndpoint.rememberedDeliveries { seen = [:] }
    }
    seen[digest] = now
    return true
  }
}
