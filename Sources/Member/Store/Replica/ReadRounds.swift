/// The linearizable reads that wait at a relay.
///
/// A round asks the cluster for its revision once, for all readers that came before it. They proceed when the
/// replica has reached that revision.
package struct ReadRounds<Reader: Sendable>: Sendable {
  private var waiting: [Reader] = []
  private var asking: [Reader] = []
  private var answered: [(revision: Revision, readers: [Reader])] = []
  package private(set) var count: Int = 0

  package init() {}

  /// True if readers wait for the replica to catch up.
  package var isCatchingUp: Bool { !answered.isEmpty }

  package mutating func add(_ reader: Reader) {
    waiting.append(reader)
    count += 1
  }

  /// Starts a round, and returns true, unless one is running or no reader waits.
  package mutating func begin() -> Bool {
    guard asking.isEmpty, !waiting.isEmpty else { return false }
    swap(&asking, &waiting)
    return true
  }

  /// Ends the running round with the cluster's revision.
  package mutating func answer(with revision: Revision) {
    answered.append((revision, exchange(&asking, with: [])))
  }

  /// Removes and returns the readers that may read a replica at this revision.
  package mutating func release(at revision: Revision) -> [Reader] {
    let ready: [Reader] = answered.filter { $0.revision <= revision }.flatMap(\.readers)
    answered.removeAll { $0.revision <= revision }
    count -= ready.count
    return ready
  }

  /// Makes all readers wait for a new round. After a break, the revisions of earlier rounds may be of another history.
  package mutating func restart() {
    waiting += exchange(&asking, with: [])
    waiting += exchange(&answered, with: []).flatMap(\.readers)
  }

  /// Removes and returns all readers.
  package mutating func removeAll() -> [Reader] {
    restart()
    count = 0
    return exchange(&waiting, with: [])
  }
}
