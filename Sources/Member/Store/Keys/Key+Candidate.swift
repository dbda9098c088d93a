// During a rollout, the reconciler stores the next value of a key under `.candidate:` followed by that key.
// A member protects it like the live value. `ConfigModel` has the same prefix, since the halves share no code.

extension Key {
  fileprivate static let candidatePrefix: [UInt8] = Array(".candidate:".utf8)

  /// The key whose next value this key holds; nil if it holds none. A candidate's keys that end in a slash
  /// describe prefixes, and have no configuration values.
  package var liveKey: Key? {
    guard bytes.starts(with: Key.candidatePrefix), bytes.count > Key.candidatePrefix.count,
      bytes.last != UInt8(ascii: "/")
    else { return nil }
    return Key(Array(bytes.dropFirst(Key.candidatePrefix.count)))
  }

  /// True if the key belongs to a candidate.
  package var isCandidate: Bool { bytes.starts(with: Key.candidatePrefix) }
}

extension AuthState {
  /// Returns the change that keeps a role's permission on candidates within its permission on the live keys,
  /// which `change` revokes or narrows; nil if none is needed.
  package func narrowingCandidates(before change: AuthChange) -> AuthChange? {
    let role: AuthName
    let range: KeyRange
    var remaining: Permission.Kind?
    switch change {
    case .revoke(let revoked, let name):
      role = name
      range = revoked
    case .grant(let permission, let name) where permission.kind != .readWrite:
      role = name
      range = permission.range
      remaining = permission.kind
    default: return nil
    }
    let mirror: KeyRange = range.mappingBounds { bound in
      let isMasked: Bool = bound.starts(with: Permission.secretlessPrefix)
      let start: Int = isMasked ? Permission.secretlessPrefix.count : 0
      return Array(bound[..<start]) + Key.candidatePrefix + Array(bound[start...])
    }
    guard let held: Permission = roles[role]?.first(where: { $0.range == mirror }),
      held.kind != remaining
    else { return nil }
    guard let remaining, held.kind == .readWrite else { return .revoke(mirror, from: role) }
    return .grant(Permission(remaining, mirror), to: role)
  }
}

extension KeyRange {
  fileprivate func mappingBounds(_ map: ([UInt8]) -> [UInt8]) -> KeyRange {
    switch self {
    case .single(let key): .single(Key(map(key.bytes)))
    case .between(let start, let end): .between(Key(map(start.bytes)), Key(map(end.bytes)))
    case .from(let start): .from(Key(map(start.bytes)))
    }
  }
}
