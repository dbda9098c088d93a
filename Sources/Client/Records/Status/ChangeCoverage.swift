package import RecordModel

/// The sources of a cluster whose keys a new commit changes.
package struct ChangeCoverage: Sendable {
  /// The sources to wait for. The one that the commit was made for comes first.
  package let sources: [SourceStatus]
  /// The changed keys that none of them publishes.
  package let unpublished: [ConfigPath]
  private let knowsPeers: Bool

  /// - Parameters:
  ///   - source: the source that the commit was made for. Without a filter, it covers every key.
  ///   - peers: see `PeerSources`; nil if they can't be read.
  package init(of keys: [ConfigPath], for source: SourceStatus, peers: [SourceStatus]?) {
    knowsPeers = peers != nil
    guard !source.scope.only.isAll else {
      sources = [source]
      unpublished = []
      return
    }
    let all: [SourceStatus] = [source] + (peers ?? [])
    sources = all.filter { keys.contains(where: $0.publishes) }
    unpublished = keys.filter { key in !all.contains { $0.publishes(key) } }
  }

  /// The filters with which reconcilers validate the commit. Those of other clusters are unknown, so the whole
  /// repository stands in for them.
  package var filters: [KeyFilter] {
    unpublished.isEmpty && !sources.isEmpty ? sources.map(\.scope.only) : [.all]
  }

  /// The warning that names the unpublished keys; nil if there are none.
  package var warning: String? {
    guard !unpublished.isEmpty else { return nil }
    return
      (knowsPeers
      ? "this cluster doesn't publish " : "the other sources can't be read, so nothing confirms ")
      + shortList(of: unpublished.map(\.text))
  }
}
