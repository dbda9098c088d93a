import ConfigSyncClient
package import RecordModel
package import Records

/// The records under `/.configsync/consumers/` that a user may read.
package struct ReadableReports: Sendable {
  /// The key prefixes that were read.
  let prefixes: [[UInt8]]
  var items: [ClientItem]

  /// Nil if the user may read no consumer's record.
  package var consumers: [ConsumerRecord]? {
    guard !consumerPrefixes.isEmpty else { return nil }
    let newestFirst: [ClientItem] = items.sorted { $0.createRevision > $1.createRevision }
    return ConsumerRecord.all(in: newestFirst.map { ($0.key, $0.value, $0.lease) })
  }

  package var startedOnCandidates: [ConsumerRecord] {
    ConsumerRecord.startedOnCandidates(in: items.map { ($0.key, $0.value, $0.lease) })
  }

  package func rosters(in origin: StoreOrigin) -> [Roster] {
    Roster.all(
      in: items.filter {
        !origin.hasEnded(key: $0.key, value: $0.value, modRevision: $0.modRevision)
      }
      .map { ($0.key, $0.value, $0.createRevision, $0.modRevision) },
      consumers: consumers ?? [])
  }

  package func instances(in origin: StoreOrigin) -> InstanceReports {
    InstanceReports(consumers: consumers ?? [], rosters: rosters(in: origin)) { key in
      covers(ReservedKeys.consumers(of: key.inside))
    }
  }

  package var relays: [RelayRecord] {
    RelayRecord.all(in: items.map { ($0.key, $0.value) }, covers: covers)
  }

  /// False if the user has no grant for relays that serve more than the user's own prefixes. A grant that
  /// shows no relay doesn't count, since its prefix may be wrong.
  package var includesSharedRelays: Bool {
    isComplete || (consumerPrefixes.count < prefixes.count && !relays.isEmpty)
  }

  /// The parts that a health report must list as not checked.
  var unchecked: [String] {
    guard !isComplete, !consumerPrefixes.isEmpty else { return [] }
    return ["consumers and relays outside \(consumerPrefixes.joined(separator: ", "))"]
      + (includesSharedRelays
        ? [] : ["shared relays (consumers behind a failed one are not listed)"])
  }

  /// True if the user may read the records of all consumers.
  package var isComplete: Bool { covers(ReservedKeys.consumers()) }

  /// The configuration prefixes whose consumers were read.
  private var consumerPrefixes: [String] {
    prefixes.map {
      String(decoding: $0.dropFirst(ReservedKeys.consumers().utf8.count - 1), as: UTF8.self)
    }
    .filter { !$0.hasSuffix("/" + ReservedKeys.relayFolder) }
  }

  private func covers(_ prefix: String) -> Bool {
    prefixes.contains { prefix.utf8.starts(with: $0) }
  }
}
