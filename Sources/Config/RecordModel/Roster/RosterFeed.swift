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
  /// The start of each process in the last summary, also of those whose slot another one has taken.
  private var starts: [Int64: RecentInstance.Start] = [:]
  /// The processes in the last summary whose end is in the roster.
  private var ended: Set<Int64> = []
  /// The time at which each `ran` entry was written, by its key.
  private var runs: [String: Int64] = [:]

  package init() {}

  /// Returns the entry for each key that must change, or nil to delete it. Only a few instances of a prefix are entered.
  ///
  /// - Parameter now: the start of the processes that are new in this summary.
  package mutating func changes(for report: ConsumerReport, now: RecentInstance.Start) -> Changes {
    let expanded: [[Process]] = report.records.map { $0.expanded(lease: 0) }
    let summaries: [[Process]] = expanded.map { $0.filter { $0.record.instances == nil } }
    var changes: Changes = endings(
      in: summaries, departures: report.departures ?? [],
      beside: expanded.joined().map(\.record).filter { $0.instances != nil }, now: now)
    starts = Dictionary(summaries.joined().map { ($0.id, starts[$0.id] ?? now) }) { $1 }
    for entry in dueRuns(in: report, now: now) { changes[entry.key] = entry }
    let known = Set(tracked.values.map(\.id))
    var present: Set<String> = []
    for summary in summaries {
      let running: [Process] = summary.filter {
        $0.record.farewell == nil && $0.record.isJob != true
      }
      let sample: [Process] =
        running.filter { known.contains($0.id) }
        + running.lazy.filter { !known.contains($0.id) }.prefix(SummaryLimits.namedInstances)
      for (id, record) in sample.prefix(SummaryLimits.namedInstances) {
        for entry in RecentInstance.entries(of: record, after: nil, since: now, now: now.time) {
          guard entry.state == .running, present.insert(entry.key).inserted else { continue }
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
    runs = [:]
  }

  /// Returns the `ran` entries that are new or a day old. Each program has its own groups, so none is lost by sampling.
  private mutating func dueRuns(in report: ConsumerReport, now: RecentInstance.Start)
    -> [RecentInstance]
  {
    runs = runs.filter { now.time - $0.value < RecentInstance.renewalSeconds }
    let entries: [RecentInstance] = report.records.flatMap { $0.firstOfEachGroup }.flatMap {
      RecentInstance.entries(of: $0, after: nil, since: now, now: now.time)
    }
    return entries.filter { entry in
      guard entry.state == .ran, runs[entry.key] == nil else { return false }
      runs[entry.key] = now.time
      return true
    }
  }

  /// - Parameter unnamed: the instances that are only counted. One of them may have run for long without an entry.
  private mutating func endings(
    in summaries: [[Process]], departures: [ConsumerReport.Departure],
    beside unnamed: [ConsumerRecord], now: RecentInstance.Start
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
      let isSampled: Bool = unnamed.contains {
        $0.prefix == process.record.prefix && $0.program == process.record.program
      }
      let start: RecentInstance.Start =
        byID[process.id]?.first?.start ?? (isSampled ? nil : starts[process.id])
        ?? (time: now.time, revision: isSampled ? nil : now.revision)
      for entry in RecentInstance.entries(
        of: process.record, after: farewell, since: start, now: now.time)
      {
        changes[entry.key] = entry
        for key in entry.clearedKeys { changes[key] = .some(nil) }
        guard tracked[entry.slotKey]?.id == process.id else { continue }
        changes[entry.slotKey] = .some(nil)
        tracked[entry.slotKey] = nil
      }
    }
    ended = Set(ends.map(\.process.id))
    return changes
  }
}

extension ConsumerRecord {
  /// The first instance of each group of a summary.
  fileprivate var firstOfEachGroup: [ConsumerRecord] {
    var sample: ConsumerRecord = self
    sample.groups = groups?.map {
      ConsumerGroup(state: $0.state, count: 1, members: Array($0.members.prefix(1)))
    }
    return sample.expanded(lease: 0).map(\.record)
  }
}
