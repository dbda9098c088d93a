/// The records and trial markers that a consumer, or a relay for all below it, sends to its relay.
package struct ConsumerReport: Hashable, Sendable, Codable {
  package var records: [ConsumerRecord]
  package var markers: [TrialMarker]
  /// The sender and the relays below it; empty for a consumer.
  package var relays: [RelayRecord]

  package init(
    records: [ConsumerRecord] = [], markers: [TrialMarker] = [], relays: [RelayRecord] = []
  ) {
    self.records = records
    self.markers = markers
    self.relays = relays
  }

  /// The prefixes under which the report stands for records in the store.
  package var prefixes: [String] {
    records.map(\.prefix) + markers.map(\.prefix) + relays.flatMap(\.prefixes)
  }

  /// Returns true if a change from `other` to this report must reach the store at once. A change of counts and
  /// names alone may wait, unless a rollout needs it.
  package func isUrgent(after other: ConsumerReport) -> Bool {
    func outline(of report: ConsumerReport) -> [ConsumerRecord] {
      report.records.map { record in
        guard record.groups?.contains(where: { $0.state.candidate != nil }) != true else {
          return record
        }
        var worst: ConsumerRecord = record
        worst.accepted?.since = ""
        worst.groups = record.groups?.contains { $0.unnamed > 0 } == true ? nil : []
        return worst
      }
    }
    return markers != other.markers || outline(of: self) != outline(of: other)
  }
}

/// A running relay, as `status` and the console list it.
package struct RelayRecord: Hashable, Sendable, Codable {
  /// The end of the key that lists a top relay and those below it. The rest is the key of its first prefix's summary.
  package static let suffix: String = ".relays"

  package var name: String
  /// The relay to which it reports; nil if it writes to the cluster.
  package var parent: String?
  package var prefixes: [String]
  package var labels: [String: String]
  /// The number of consumers that report to it directly.
  package var consumers: Int = 0
  /// The time for which it may have missed changes; 0 if it is in sync.
  package var lagSeconds: Int = 0

  package init(name: String, prefixes: [String], labels: [String: String]) {
    self.name = name
    self.prefixes = prefixes
    self.labels = labels
  }

  /// Returns the relays among the keys of the consumers' folder, by name.
  package static func all(in items: [(key: [UInt8], value: [UInt8])]) -> [RelayRecord] {
    items.filter { $0.key.suffix(suffix.utf8.count).elementsEqual(suffix.utf8) }
      .flatMap { (try? ReservedKeys.decode([RelayRecord].self, from: $0.value)) ?? [] }
      .sorted { $0.name < $1.name }
  }
}
