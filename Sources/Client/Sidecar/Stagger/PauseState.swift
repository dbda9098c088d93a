import ConfigSyncClient

/// The pauses that apply to one instance. Each prefix has its own, since instances may share only some prefixes.
struct PauseState {
  /// The keys of each prefix that the program is running with.
  private var running: [ConfigKeys] = []
  /// The id of each prefix's pause in the current attempt to restart.
  private var ids: [Int64] = []
  /// The pause ids, by the position of their prefix, of the keys that may have caused the last failure.
  private var suspects: [Int: Int64] = [:]
  /// True if the current attempt ignores a pause in order to try a fix.
  private var isTryingFix: Bool = false

  /// Begins an attempt to restart.
  ///
  /// - Parameter ids: the pause id of each prefix of `keys`.
  /// - Returns: the pauses to check, and to grant after a failure.
  mutating func begin(with keys: ConfigKeys, ids: [Int64]) -> [Int64] {
    self.ids = ids
    let layers: [ConfigKeys] = keys.all
    // A reverted suspect still counts, so that a failure of the revert has a new pause.
    let changed: [Int] = layers.indices.filter {
      suspects[$0] != nil || $0 >= running.count || !layers[$0].hasValues(of: running[$0])
    }
    return changed.isEmpty ? ids : changed.map { ids[$0] }
  }

  /// Returns true if the existing pauses stop the attempt.
  ///
  /// A change to one suspect may be the fix, so the pauses of the other suspects no longer apply.
  mutating func isStopped(by existing: [Int64]) -> Bool {
    let hasFix: Bool = suspects.contains { ids[$0.key] != $0.value }
    let isStopped: Bool = existing.contains { !hasFix || !suspects.values.contains($0) }
    isTryingFix = !isStopped && !existing.isEmpty
    if isStopped { suspects = idsByPosition.filter { existing.contains($0.value) } }
    return isStopped
  }

  /// Notes that the program has failed at this instance, which then tries a change to any of its prefixes.
  mutating func fail() {
    suspects = idsByPosition
    isTryingFix = false
  }

  /// Notes that the program is ready with these keys.
  ///
  /// - Returns: true if the restart has ignored a pause.
  mutating func accept(_ keys: ConfigKeys) -> Bool {
    running = keys.all
    suspects = [:]
    return exchange(&isTryingFix, with: false)
  }

  private var idsByPosition: [Int: Int64] {
    Dictionary(uniqueKeysWithValues: zip(ids.indices, ids))
  }
}
