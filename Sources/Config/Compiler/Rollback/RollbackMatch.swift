package import ConfigModel

/// The definition of a rollback: a change that equals undoing some earlier revisions.
///
/// The caller offers revisions, latest first. Each one that stands between the live and the desired
/// values is undone as a whole, except that the live secrets may stay. The change is a rollback once no difference remains.
package struct RollbackMatch {
  private let live: KeySpace
  private let desired: KeySpace
  private let isInScope: (ConfigPath) -> Bool
  /// The values that still differ from the desired ones; nil for an absent key.
  private var remaining: [ConfigPath: ValuePart?] = [:]

  package init(
    from live: KeySpace, to desired: KeySpace, where isInScope: @escaping (ConfigPath) -> Bool
  ) {
    self.live = live
    self.desired = desired
    self.isInScope = isInScope
    for change in KeySpaceDiff(from: live, to: desired).changes where isInScope(change.key) {
      remaining.updateValue(live.part(at: change.key), forKey: change.key)
    }
  }

  package var isComplete: Bool { remaining.isEmpty }

  package func concerns(_ key: ConfigPath) -> Bool { remaining.keys.contains(key) }

  /// Returns true if an earlier state has the desired content wherever a difference remains.
  package func onlyRestores(_ earlier: KeySpace) -> Bool {
    remaining.allSatisfy { key, value in
      ValueEdit(from: desired.part(at: key), to: value).isUndone(in: earlier.part(at: key))
    }
  }

  /// Offers the changes of the next older revision, and returns true if they had to be undone.
  package mutating func undo(_ changes: [KeySpaceDiff.Change]) -> Bool {
    let isInTheWay: Bool = changes.contains { change in
      guard let current: ValuePart? = remaining[change.key] else { return false }
      return ValueEdit(change).separates(current, from: desired.part(at: change.key))
    }
    guard isInTheWay else { return false }
    for change in changes where isInScope(change.key) {
      let wanted: ValuePart? = desired.part(at: change.key)
      let current: ValuePart? = remaining.removeValue(forKey: change.key) ?? wanted
      var result: ValuePart? = ValueEdit(change).undone(in: current)
      if change.new.hasSecret(replacing: change.old), keepsSecrets(of: change.key) {
        let rest = ValueEdit(from: wanted, to: current)
        result = rest.isUndone(in: change.old.map { ValuePart($0) }) ? wanted : current
      }
      if result != wanted { remaining.updateValue(result, forKey: change.key) }
    }
    return true
  }

  private func keepsSecrets(of key: ConfigPath) -> Bool {
    desired[key]?.secret != nil && desired[key].ciphertexts == live[key].ciphertexts
  }
}
