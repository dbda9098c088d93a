import ConfigModel

/// Turns a top relay's summaries into writes to the rosters.
package struct RosterFeed: Sendable {
  private struct Tracked: Sendable {
    let id: Int64
    var record: ConsumerRecord
    let start: RecentInstance.Start
    var missingSince: Int64?
    var isIdle: Bool = false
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

  /// The faults in the last summary.
  private var logged: Set<ProcessFault> = []

  package init() {}

  /// Returns the new entries for the fault logs, at most one for each key.
  package mutating func faults(in report: ConsumerReport, now: Int64) -> [ProcessFault] {
    let earlier: Set<ProcessFault> = exchange(&logged, with: Set(report.faults ?? []))
    var keys: Set<String> = []
    let new: [ProcessFault] = (report.faults ?? []).filter {
      !earlier.contains($0) && keys.insert($0.key).inserted
    }
    return new.map { fault in
      var entry: ProcessFault = fault
      entry.time = now
      return entry
    }
  }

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
        let key: String = RecentInstance(of: record, since: now.time, now: now.time).slotKey
        guard record.hasHadKeys, present.insert(key).inserted else { continue }
        let old: Tracked? = tracked[key].flatMap { $0.id == id ? $0 : nil }
        tracked[key] = Tracked(id: id, record: record, start: old?.start ?? now)
        guard
          old == nil || old?.missingSince != nil
            || old?.record.accepted?.revision != record.accepted?.revision
            || old?.record.rejected?.revision != record.rejected?.revision
        else { continue }
        for change in RosterChange.all(
          for: record, after: nil, formerKeys: old?.record.accepted, since: old?.start ?? now,
          now: now.time) where change.entry?.state != .ran
        {
          // A failure in the same summary may be on the new keys.
          if change.entry != nil || changes[change.key] == nil {
            changes[change.key] = .some(change.entry)
          }
        }
      }
    }
    noteIdle(among: report.faults ?? [], beside: present, in: &changes, now: now.time)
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

  /// Marks the entries of the processes that have fallen silent while they were idle, or deletes them if another entry
  /// stands for their instance.
  private mutating func noteIdle(
    among faults: [ProcessFault], beside present: Set<String>, in changes: inout Changes, now: Int64
  ) {
    let idle = Set(faults.lazy.filter { $0.isIdle == true }.map(\.id))
    for (key, old) in tracked where idle.contains(old.id) && !old.isIdle && !present.contains(key) {
      let isCovered: Bool = present.lazy.compactMap { [tracked] in tracked[$0]?.record }.contains {
        $0.prefix == old.record.prefix && $0.sharedName == old.record.sharedName
      }
      var entry = RecentInstance(of: old.record, since: old.start.time, now: now)
      entry.noteIdle(old.record)
      changes[key] = .some(isCovered ? nil : entry)
      tracked[key]?.isIdle = true
      if isCovered { tracked[key] = nil }
    }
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
      let slot: String = RecentInstance(of: process.record, since: 0, now: 0).slotKey
      for change in RosterChange.all(
        for: process.record, after: farewell, since: start, now: now.time)
      {
        if change.key == slot {
          // Another instance may have taken the slot.
          guard tracked[slot]?.id == process.id else { continue }
          tracked[slot] = nil
        }
        changes[change.key] = .some(change.entry)
      }
    }
    // A process that has moved to another relay keeps its ID, and has yet to end.
    ended = Set(
      ends.filter { $0.farewell != .handover && $0.farewell != .silence }.map(\.process.id))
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
