import ConfigModel

/// Turns a top relay's summaries into writes to the rosters.
package struct RosterFeed: Sendable {
  private struct Tracked: Sendable {
    let id: Int64
    var record: ConsumerRecord
    let start: RecentInstance.Start
    var missingSince: Int64?
  }

  package typealias Changes = [String: RecentInstance?]
  private typealias Process = (id: Int64, record: ConsumerRecord)

  /// The running and silent instances that have an entry, by its key.
  private var tracked: [String: Tracked] = [:]
  /// The processes in the last summary whose end is in the roster.
  private var ended: Set<Int64> = []
  /// The keys of the `ran` entries that were written.
  private var programs: Set<String> = []

  package init() {}

  /// Returns the entry for each key that must change, or nil to delete it. Only a few instances of a prefix are entered.
  ///
  /// - Parameter now: the start of the processes that are new in this summary.
  package mutating func changes(for report: ConsumerReport, now: RecentInstance.Start) -> Changes {
    let summaries: [[Process]] = report.records.map {
      $0.expanded(lease: 0).filter { $0.record.instances == nil }
    }
    // Among instances that are only counted, one without an entry may have run for long.
    let isSampled: Bool = report.records.contains {
      $0.groups != nil && $0.expanded(lease: 0).contains { $0.record.instances != nil }
    }
    var changes: Changes = endings(
      in: summaries, departures: report.departures ?? [],
      now: isSampled ? (time: now.time, revision: nil) : now)
    let known = Set(tracked.values.map(\.id))
    var present: Set<String> = []
    for summary in summaries {
      let running: [Process] = summary.filter { $0.record.farewell == nil }
      let sample: [Process] =
        running.filter { known.contains($0.id) }
        + running.lazy.filter { !known.contains($0.id) }.prefix(SummaryLimits.namedInstances)
      for (id, record) in sample.prefix(SummaryLimits.namedInstances) {
        for entry in RecentInstance.entries(of: record, after: nil, since: now, now: now.time) {
          guard entry.state == .running else {
            if programs.insert(entry.key).inserted { changes[entry.key] = entry }
            continue
          }
          guard present.insert(entry.key).inserted else { continue }
          let old: Tracked? = tracked[entry.key].flatMap { $0.id == id ? $0 : nil }
          tracked[entry.key] = Tracked(id: id, record: record, start: old?.start ?? now)
          if old == nil || old?.missingSince != nil
            || old?.record.accepted?.revision != record.accepted?.revision
          {
            changes[entry.key] = RecentInstance(
              of: record, since: (old?.start ?? now).time, now: now.time)
          }
        }
      }
    }
    for (key, old) in tracked where !present.contains(key) {
      let since: Int64 = old.missingSince ?? now.time
      tracked[key]?.missingSince = since
      guard now.time - since > RecentInstance.lifetimeSeconds else { continue }
      changes[key] = .some(nil)
      tracked[key] = nil
    }
    return changes
  }

  /// Makes the next changes include all running instances, as after the loss of their lease.
  package mutating func invalidate() {
    for index in tracked.indices { tracked.values[index].record.accepted?.revision = -1 }
    programs = []
  }

  private mutating func endings(
    in summaries: [[Process]], departures: [ConsumerReport.Departure], now: RecentInstance.Start
  ) -> Changes {
    let byID: [Int64: [Tracked]] = Dictionary(grouping: tracked.values, by: \.id)
    var ends: [(process: Process, farewell: ReportTable.Farewell?)] = summaries.joined().filter {
      $0.record.farewell != nil
    }.map { ($0, nil) }
    for departure in departures {
      let records: [ConsumerRecord] = departure.records ?? byID[departure.id]?.map(\.record) ?? []
      ends += records.map { ((departure.id, $0), departure.farewell) }
    }
    var changes: Changes = [:]
    for (process, farewell) in ends where !ended.contains(process.id) {
      let start: RecentInstance.Start = byID[process.id]?.first?.start ?? now
      for entry in RecentInstance.entries(
        of: process.record, after: farewell, since: start, now: now.time)
      {
        changes[entry.key] = entry
        if entry.state == .completed { changes[entry.failureKey] = .some(nil) }
        guard tracked[entry.slotKey]?.id == process.id else { continue }
        changes[entry.slotKey] = .some(nil)
        tracked[entry.slotKey] = nil
      }
    }
    ended = Set(ends.map(\.process.id))
    return changes
  }
}
