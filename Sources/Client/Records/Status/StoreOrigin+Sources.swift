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
      }
    }
    return origin
  }
}
