import ConfigModel
package import RecordModel

extension StoreOrigin {
  /// Returns the origin with the prefixes of the store's sources. One that replays old commits is lagging, too.
  package func listing(_ sources: [SourceStatus]) -> StoreOrigin {
    var origin: StoreOrigin = self
    for source in sources {
      guard let head: CommitRecord = source.headRecord else { continue }
      if source.afterRestore(in: self, now: 0).restore?.holdsConsumers
        ?? (head.replayEnd != nil && source.openRefusals.isEmpty)
      {
        origin.laggingPrefixes.append(head.path.inside)
      } else {
        origin.currentPrefixes.append(head.path.inside)
        if source.isStale { origin.stalePrefixes.append(head.path.inside) }
      }
    }
    return origin
  }
}

extension SourceStatus {
  /// True if the branch may have valid commits that can't go live now. A suspension declares that none are wanted.
  fileprivate var isStale: Bool {
    guard state?.kind != .suspended else { return false }
    let isRollingOut: Bool = rollout != nil && rollout?.phase != .failed
    return hasLostReconciler || state?.kind == .frozen || isRollingOut
      || reconcilers.contains { $0.isActive && $0.failure != nil }
  }
}
