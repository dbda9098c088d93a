/// The records and trial markers that a consumer, or a relay for all below it, sends to its relay.
package struct ConsumerReport: Hashable, Sendable, Codable {
  package var records: [ConsumerRecord]
  package var markers: [TrialMarker]
  /// The sender and the relays below it; empty for a consumer.
  package var relays: [RelayRecord]

  /// The instances below a relay that have recently said goodbye; nil if there are none.
  package var departures: [Departure]?
  /// The recent faults below a relay, without their times; nil if there are none.
  package var faults: [ProcessFault]?

  package struct Departure: Hashable, Sendable, Codable {
    package let id: Int64
    package let farewell: ReportTable.Farewell
    /// The last records of a program that has ended by itself, or has signed off. It may have been in no summary.
    package var records: [ConsumerRecord]?
  }

  package init(
    records: [ConsumerRecord] = [], markers: [TrialMarker] = [], relays: [RelayRecord] = []
  ) {
    self.records = records
    self.markers = markers
    self.relays = relays
  }

  /// The prefixes under which the report stands for records in the store.
  package var prefixes: [String] {
    (records + (departures ?? []).flatMap { $0.records ?? [] }).map(\.prefix)
      + (faults ?? []).map(\.prefix) + markers.map(\.prefix) + relays.flatMap(\.prefixes)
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
    func states(in report: ConsumerReport) -> [RelayRecord.Presence?] {
      report.relays.filter { $0.lagSeconds == 0 && $0.presence != nil }.map(\.presence)
    }
    // A process that starts and ends between two summaries changes no record.
    let known: Set<Int64> = Set(other.departures?.map(\.id) ?? [])
    let hasNewEnd: Bool =
      departures?.contains {
        [.crash, .completion].contains($0.farewell) && !known.contains($0.id)
      }
      ?? false
    return hasNewEnd || !Set(faults ?? []).isSubset(of: other.faults ?? [])
      || markers != other.markers || states(in: self) != states(in: other)
      || outline(of: self) != outline(of: other)
  }
}
