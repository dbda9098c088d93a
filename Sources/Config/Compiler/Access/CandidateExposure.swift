package import ConfigModel

extension Settings {
  /// Returns the error that refuses a staged commit because it revokes access to a value that it changes.
  ///
  /// access.yaml takes effect at promotion. Until then, the identity that loses access could read the new
  /// value in the candidate, such as a password that is rotated because that person has left.
  ///
  /// - Parameters:
  ///   - keys: the keys that the commit puts, sorted.
  ///   - live: the access.yaml that the store follows.
  package func exposure(of keys: [ConfigPath], to live: AccessPolicy?) -> Diagnostic? {
    guard let live, live != access else { return nil }
    let old: [ExactText: Set<ExactText>] = live.readablePrefixes
    let new: [ExactText: Set<ExactText>] = access?.readablePrefixes ?? [:]
    for identity in old.keys.sorted() {
      let before: Set<ExactText> = old[identity] ?? []
      let after: Set<ExactText> = new[identity] ?? []
      guard !before.isSubset(of: after),
        let key: ConfigPath = keys.first(where: { Sight($0, after) < Sight($0, before) })
      else { continue }
      return Diagnostic(
        .configInvalid, at: SourceSpan(file: Settings.accessFileName),
        "'\(identity)' loses access to '\(key)', but could read its new value during the rollout",
        hint: "change access.yaml in one commit, and the value in a later one")
    }
    return nil
  }
}

/// The extent to which an identity can read a key.
private enum Sight: Comparable {
  case nothing, withoutSecrets, everything

  init(_ key: ConfigPath, _ prefixes: Set<ExactText>) {
    func isGranted(_ text: String) -> Bool {
      prefixes.contains {
        $0.isFolder ? text.utf8.starts(with: $0.bytes) : text.utf8.elementsEqual($0.bytes)
      }
    }
    if isGranted(key.text) {
      self = .everything
    } else {
      self = isGranted(AccessNames.secretless + key.text) ? .withoutSecrets : .nothing
    }
  }
}

extension AccessPolicy {
  /// The prefixes that each identity may read.
  fileprivate var readablePrefixes: [ExactText: Set<ExactText>] {
    var prefixes: [ExactText: Set<ExactText>] = [:]
    for (role, identities) in members {
      let readable: [ExactText] = (roles[role] ?? []).filter { $0.access != .write }.map(\.prefix)
      for identity in identities { prefixes[identity, default: []].formUnion(readable) }
    }
    return prefixes
  }
}
