/// Turns the responses of one upstream watch stream into whole revisions.
///
/// The watches of a stream have no common order. So the feed holds their events until a progress notification
/// covers them.
package struct ReplicaFeed: Sendable {
  /// The position of a cluster or of a replica.
  package struct Position: Hashable, Sendable {
    package var cluster: UInt64
    package var revision: Revision

    package init(cluster: UInt64, revision: Revision) {
      self.cluster = cluster
      self.revision = revision
    }
  }

  /// An event arrived after a progress notification had covered it.
  package struct LateEvent: Error, Sendable {}

  /// The revision up to which all changes were released.
  package private(set) var revision: Revision
  package private(set) var heldBytes: Int = 0
  private let start: Revision
  private var missingWatches: Int
  private var held: [Revision: [ReplicaItem]] = [:]

  /// Returns the revision after which a relay watches. It must still compare its keys with the cluster's at that
  /// revision, since a restored etcd keeps its id.
  ///
  /// - Parameter cluster: the result of a linearizable read.
  package static func start(of replica: Position?, following cluster: Position) -> Revision {
    guard let replica, replica.cluster == cluster.cluster else { return cluster.revision }
    return min(replica.revision, cluster.revision)
  }

  package init(after start: Revision, watches: Int) {
    self.start = start
    revision = start
    missingWatches = watches
  }

  package var isHolding: Bool { !held.isEmpty }
  /// True once all watches are created.
  package var isComplete: Bool { missingWatches == 0 }

  package mutating func noteCreatedWatch() { missingWatches -= 1 }

  /// Takes the events of one watch. Events of the start revision itself are dropped.
  package mutating func hold(_ changes: [ReplicaItem]) throws(LateEvent) {
    for change in changes where change.item.modRevision > start {
      guard change.item.modRevision > revision else { throw LateEvent() }
      held[change.item.modRevision, default: []].append(change)
      heldBytes += change.byteCount
    }
  }

  /// Takes a progress notification, and returns the revisions that it completes; nil if it says nothing new.
  package mutating func release(through progress: Revision) -> [ReplicaBatch]? {
    guard isComplete, progress > revision else { return nil }
    revision = progress
    return held.keys.filter { $0 <= progress }.sorted().map { revision in
      let changes: [ReplicaItem] = held.removeValue(forKey: revision) ?? []
      heldBytes -= changes.reduce(0) { $0 + $1.byteCount }
      return ReplicaBatch(revision: revision, changes: changes)
    }
  }
}
