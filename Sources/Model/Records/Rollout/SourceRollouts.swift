import RecordModel

/// The rollout records of one source.
package struct SourceRollouts: Hashable, Sendable {
  package let source: String
  /// The rollout in progress, or the last one if it has failed.
  package var current: RolloutStatus?
  /// A rollout that failed before the current one started, and whose commit still holds later ones.
  package private(set) var earlierFailure: RolloutStatus?
  private var unreadableKeys: Set<String> = []

  package init(of source: String) { self.source = source }

  init(of source: String, from stored: [StoredRecord]) {
    self.source = source
    for record in stored { update(key: record.key, value: record.value) }
  }

  /// The start of the keys of both records.
  package var keyPrefix: String { ReservedKeys.rollout(of: source) }

  package var all: [RolloutStatus] { [current, earlierFailure].compactMap(\.self) }

  /// The key of a record that this version can't decode; nil if there is none.
  package var unreadableKey: String? { unreadableKeys.min() }

  /// The problems of the rollouts. A record that can't be decoded counts as a stall.
  package var problems: [HealthProblem] {
    let unreadable: HealthProblem? = unreadableKey.map {
      HealthProblem(
        cause: .rolloutStalled, source: source, message: "the record '\($0)' can't be decoded",
        fix: "use the same version of configsync as the reconciler, and check the reconciler's log")
    }
    return ([unreadable] + all.map(\.problem)).compactMap(\.self)
  }

  /// Takes the new value of a key. Other keys than those of the two records are ignored.
  ///
  /// - Parameter value: nil if the key was deleted.
  package mutating func update(key: [UInt8], value: [UInt8]?) {
    let name: String = String(decoding: key, as: UTF8.self)
    guard name == keyPrefix || name == ReservedKeys.failedRollout(of: source) else { return }
    let record: RolloutRecord? = value.flatMap { try? ReservedKeys.decode(from: $0) }
    let status: RolloutStatus? = record.map { RolloutStatus(source: source, record: $0) }
    if name == keyPrefix { current = status } else { earlierFailure = status }
    unreadableKeys.remove(name)
    if value != nil, record == nil { unreadableKeys.insert(name) }
  }
}
