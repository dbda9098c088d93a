import Store

/// Tokens that this member accepts, each with its user.
///
/// Every member adds a token when it applies the entry that admits it, and measures for itself when
/// the token was last used, as etcd does. After a restart the table is empty, and clients must
/// authenticate again.
struct TokenTable {
  /// Upper bound of known tokens. Above it, the least recently used ones are dropped.
  static let limit = 100_000
  /// Admissions between two searches for expired tokens.
  private static let admissionsOfASweep = 1_000

  private struct Known {
    var user: AuthName
    var provenAt: UInt64
    /// Tick of the last use.
    var usedAt: Int
  }

  /// Ticks after its last use at which a token expires.
  private let lifetime: Int
  private var known: [TokenDigest: Known] = [:]
  private var admissions = 0

  init(lifetime: Int) { self.lifetime = lifetime }

  /// Adds a token.
  ///
  /// - Complexity: O(1) amortised, plus O(*n* log *n*) for each sweep.
  mutating func admit(_ token: AdmittedToken, at now: Int) {
    known[token.digest] = Known(user: token.user, provenAt: token.provenAt, usedAt: now)
    admissions += 1
    if admissions % TokenTable.admissionsOfASweep == 0 || known.count > TokenTable.limit {
      sweep(at: now)
    }
  }

  private mutating func sweep(at now: Int) {
    known = known.filter { now - $0.value.usedAt <= lifetime }
    guard known.count > TokenTable.limit else { return }
    // Remove a tenth more than necessary, so that the next admission does not sweep again.
    let surplus = known.count - TokenTable.limit + TokenTable.limit / 10
    let oldest = known.sorted { $0.value.usedAt < $1.value.usedAt }
    for (digest, _) in oldest.prefix(surplus) { known[digest] = nil }
  }

  /// Returns the owner of a token and records the use; nil if the token is unknown or has expired.
  mutating func caller(with token: TokenDigest, at now: Int) -> Caller? {
    guard let found = known[token] else { return nil }
    guard now - found.usedAt <= lifetime else {
      known[token] = nil
      return nil
    }
    known[token]?.usedAt = now
    return .user(found.user, provenAt: found.provenAt)
  }
}
