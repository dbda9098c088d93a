import Foundation
import OpenID

/// The times and bounds of fetching an issuer's keys.
struct IssuerKeyLimits: Sendable {
  /// Interval at which the JWKS file is read, and a due refresh is noticed.
  var poll: Duration = .seconds(10)
  /// Pause after each fetch. Tokens with unknown keys that arrive in it share the next fetch.
  var spacing: Duration = .seconds(2)
  /// Delay before a failed refresh is retried.
  var retry: Duration = .seconds(30)
  /// Time for which a request waits for a fetch. It is then refused, before clients time out.
  var wait: Duration = .seconds(4)
  /// Time after a fruitless fetch in which the same unknown key is refused without another.
  var missLifetime: Duration = .seconds(5)
  /// Requests that wait for a fetch, and remembered misses. Further requests are refused at once.
  var waiters: Int = 1024
}

/// The keys in use for one issuer, and the decision when to fetch them. The source that changed
/// last provides all keys, so that a key which either source has removed stops working.
struct IssuerKeyState: Sendable {
  private let setting: IssuerSetting
  private let limits: IssuerKeyLimits
  private(set) var keys: IssuerKeySet = IssuerKeySet()
  /// The last valid content of the JWKS file.
  private(set) var file: Data?
  /// The fetched JWKS that is in use; nil while the file's keys are.
  private(set) var fetched: Data?
  var fileProblem: String?
  private(set) var fetchProblem: String?
  private(set) var isFetchedSetCorrupt: Bool = false
  /// True if the operator has emptied the file, which ends all trust in the issuer.
  private(set) var isDisabled: Bool = false
  /// True if keys are refreshed periodically. With a file, that starts once the issuer was needed.
  private(set) var isFollowing: Bool
  private var nextRefresh: ContinuousClock.Instant?
  private var misses: [Int: ContinuousClock.Instant] = [:]

  init(_ setting: IssuerSetting, limits: IssuerKeyLimits) {
    self.setting = setting
    self.limits = limits
    isFollowing = setting.keyFile == nil
  }

  var mayFetch: Bool { setting.fetchesKeys && !isDisabled }

  func isRefreshDue(at now: ContinuousClock.Instant) -> Bool {
    mayFetch && isFollowing && nextRefresh.map { now >= $0 } ?? true
  }

  mutating func useFile(_ bytes: Data, keys: IssuerKeySet) {
    self = IssuerKeyState(setting, limits: limits)
    self.keys = keys
    file = bytes
    isDisabled = keys.count == 0
  }

  /// - Parameter now: nil for keys from before a restart, which are refreshed at once.
  mutating func useFetched(_ bytes: Data, keys: IssuerKeySet, at now: ContinuousClock.Instant?) {
    guard mayFetch else { return }
    self.keys = keys
    fetched = bytes
    fetchProblem = nil
    isFetchedSetCorrupt = false
    isFollowing = true
    nextRefresh = now.map { $0 + setting.keyRefresh }
  }

  mutating func fetchFailed(_ problem: String, at now: ContinuousClock.Instant) {
    fetchProblem = problem
    nextRefresh = now + min(limits.retry, setting.keyRefresh)
  }

  /// Records that a request stopped waiting for a fetch, so that its refusal blames the issuer.
  mutating func noteSlowFetch() {
    if fetchProblem == nil { fetchProblem = "the issuer has not responded in time" }
  }

  mutating func fetchedCorruptSet(_ problem: String, at now: ContinuousClock.Instant) {
    fetchFailed(problem, at: now)
    isFetchedSetCorrupt = true
    isFollowing = true
  }

  /// Returns true if a token that the keys don't verify is a reason to fetch them.
  func shouldFetch(
    for token: SignedToken, _ verdict: IssuerKeySet.Verdict, at now: ContinuousClock.Instant
  ) -> Bool {
    // Some issuers reuse a key's ID for its successor.
    guard mayFetch, verdict == .unknownKey || fetched != nil else { return false }
    return misses[token.fingerprint].map { now >= $0 } ?? true
  }

  mutating func noteMiss(of token: SignedToken, at now: ContinuousClock.Instant) {
    if misses.count >= limits.waiters { misses.removeAll() }
    misses[token.fingerprint] = now + limits.missLifetime
  }
}
