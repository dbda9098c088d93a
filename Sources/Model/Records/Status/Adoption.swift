package import RecordModel

/// The progress of a revision among the running consumers.
package struct Adoption: Sendable, Encodable {
  /// The state of one consumer with respect to a revision.
  package enum Standing: Sendable { case ready, rejecting, behind }

  /// The keys of a prefix at the revision, as far as records can be compared with them.
  package struct Goal: Hashable, Sendable {
    var revision: Int64
    /// The last revision that has put one of the keys.
    var lastPut: Int64
    var keys: Int

    package init(revision: Int64, lastPut: Int64, keys: Int) {
      self.revision = revision
      self.lastPut = lastPut
      self.keys = keys
    }

    /// Creates the goal of a prefix that `revision` is known to have changed: no earlier position counts.
    package init(changedAt revision: Int64) {
      self.init(revision: revision, lastPut: revision, keys: 0)
    }

    package func standing(of consumer: ConsumerRecord) -> Standing {
      // A consumer that is still loading new keys may yet accept or reject them.
      if consumer.pending != nil, consumer.accepted?.revision ?? 0 < revision { return .behind }
      // A revision that changes only type marks puts no key, so the accepted position would seem to have it.
      if consumer.rejected?.revision == revision { return .rejecting }
      if isReached(by: consumer.accepted) { return .ready }
      return isReached(by: consumer.rejected) ? .rejecting : .behind
    }

    /// Returns true if a position has these keys or newer ones. A consumer hears of no revision that leaves its keys
    /// alone, so an older position counts if no key was put or deleted since.
    func isReached(by position: ConsumerRecord.Position?) -> Bool {
      guard let position, position.revision > 0 else { return false }
      return position.revision >= revision
        || (position.revision >= lastPut && position.keys == keys)
    }
  }

  /// A consumer's verdict on all its prefixes, which each of its records repeats. New keys under any of them get a
  /// new verdict.
  private struct Rejection: Hashable {
    let instance: String
    let firstPrefix: String
    let revision: Int64

    /// Returns nil for an instance that has ended, since its verdict is final.
    init?(of consumer: ConsumerRecord) {
      guard let rejected: ConsumerRecord.Position = consumer.rejected, consumer.hasProcess
      else { return nil }
      instance = consumer.instance
      firstPrefix = consumer.firstPrefix ?? consumer.prefix
      revision = rejected.revision
    }
  }

  package let revision: Int64
  package private(set) var ready: [ConsumerRecord] = []
  package private(set) var rejecting: [ConsumerRecord] = []
  package private(set) var behind: [ConsumerRecord] = []
  /// The visitors, which are in none of those.
  package private(set) var visitors: [ConsumerRecord] = []
  /// The goal of each prefix, or of its key for a consumer that follows that too. A consumer whose prefix has none is behind.
  package var goals: [ExactText: Goal] = [:]

  private enum CodingKeys: CodingKey { case revision, ready, rejecting, behind }

  /// - Precondition: the store has reached `revision`.
  package init(of revision: Int64) { self.revision = revision }

  /// The number of ready instances. A restarted one may have two records for a while.
  package var readyInstances: Int { ConsumerRecord.countInstances(of: ready) }

  /// The number of instances that have the revision under all their prefixes, and the number of all instances.
  package var progress: (done: Int, total: Int) {
    let total: Int = ConsumerRecord.countInstances(of: ready + rejecting + behind)
    return (total - ConsumerRecord.countInstances(of: rejecting + behind), total)
  }

  /// Replaces the known consumers.
  package mutating func update(consumers all: [ConsumerRecord]) {
    let consumers: [ConsumerRecord] = all.filter(\.counts)
    visitors = all.filter { $0.standing == .visitor }
    let outdated: Set<Rejection> = Set(
      consumers.filter { standing(of: $0) == .behind }.compactMap(Rejection.init))
    let groups: [Standing: [ConsumerRecord]] = Dictionary(grouping: consumers) { consumer in
      let own: Standing = standing(of: consumer)
      let isOutdated: Bool = Rejection(of: consumer).map(outdated.contains) ?? false
      return own == .rejecting && isOutdated ? .behind : own
    }
    ready = groups[.ready] ?? []
    rejecting = groups[.rejecting] ?? []
    behind = groups[.behind] ?? []
  }

  private func standing(of consumer: ConsumerRecord) -> Standing {
    goals[ExactText(consumer.key ?? consumer.prefix)]?.standing(of: consumer) ?? .behind
  }

  /// Returns true if a consumer has rejected the revision, or if all have it and enough are running.
  package func isDecided(minimumInstances: Int) -> Bool {
    !rejecting.isEmpty || (behind.isEmpty && readyInstances >= minimumInstances)
  }
}
