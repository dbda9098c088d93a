import ConfigModel

/// Turns a top relay's summaries into writes to the rosters.
package struct RosterFeed: Sendable {
  private struct Tracked: Sendable {
    var id: Int64
    var entry: RecentInstance
    /// The revision that the instance had when its entry was written.
    var revision: Int64?
    var missingSince: Int64?
    /// The time at which each process that shares the entry was first seen, by its id.
    var processes: [Int64: Int64] = [:]

    /// Returns the number of processes that the entry counts, and that have not left in an orderly way.
    func expected(after farewells: [Int64: ReportTable.Farewell]) -> Int {
      (entry.processes ?? 0)
        - processes.keys.count { [.exit, .completion].contains(farewells[$0]) }
    }
  }

  /// The written entries of running and vanished instances, by key.
  private var tracked: [String: Tracked] = [:]

  package init() {}

  /// Returns the entry for each key that must change, or nil to delete it. Only a few instances of a prefix are entered.
  ///
  /// - Parameter now: seconds since 1970.
  package mutating func changes(for report: ConsumerReport, now: Int64) -> [String: RecentInstance?]
  {
    var changes: [String: RecentInstance?] = [:]
    var present: [String: Tracked] = instances(in: report, now: now)
    let farewells: [Int64: ReportTable.Farewell] = Dictionary(
      (report.departures ?? []).map { ($0.id, $0.farewell) }
    ) { $1 }
    // While one of a host's processes is lost, the stored entry keeps its count, which shows the loss.
    let incomplete: [String: Tracked] = present.filter {
      $1.processes.count < tracked[$0]?.expected(after: farewells) ?? 0
    }
    for key in incomplete.keys { present[key] = nil }
    for (key, old) in tracked.sorted(by: { $0.key < $1.key }) where present[key]?.id != old.id {
      if incomplete[key] == nil,
        let last: RecentInstance = farewells[old.id].flatMap({
          old.entry.ending(with: $0, at: now)
        })
      {
        changes[key] = .some(nil)
        changes[last.key] = last
        tracked[key] = last.hasLeft ? nil : Tracked(id: 0, entry: last, missingSince: now)
      } else if now - (old.missingSince ?? now) > RecentInstance.lifetimeSeconds {
        changes[key] = .some(nil)
        tracked[key] = nil
      } else {
        tracked[key]?.missingSince = old.missingSince ?? now
      }
    }
    for (key, new) in present {
      let old: Tracked? = tracked.updateValue(new, forKey: key)
      if old?.id != new.id || old?.revision != new.revision || old?.entry.state != new.entry.state
        || old?.missingSince != nil || old?.entry.isAdditional != new.entry.isAdditional
        || old?.entry.processes != new.entry.processes
      {
        changes[key] = new.entry
      }
    }
    return changes
  }

  /// Makes the next changes include all running instances, as after the loss of their lease.
  package mutating func invalidate() {
    for index in tracked.indices { tracked.values[index].revision = -1 }
  }

  private func instances(in report: ConsumerReport, now: Int64) -> [String: Tracked] {
    let starts: [Int64: RecentInstance] = Dictionary(
      tracked.values.flatMap { known in
        ([known.id] + known.processes.keys).map { ($0, known.entry) }
      }
    ) {
      $0.key < $1.key ? $0 : $1
    }
    let byPrefix: [String: [Tracked]] = Dictionary(grouping: tracked.values, by: \.entry.prefix)
    var found: [String: Tracked] = [:]
    for summary in report.records {
      let named: [(id: Int64, record: ConsumerRecord)] = summary.expanded(lease: 0).filter {
        $0.record.instances == nil
      }
      let ordered =
        named.filter { starts[$0.id] != nil }
        + named.lazy.filter { starts[$0.id] == nil }.prefix(SummaryLimits.namedInstances)
      for (id, record) in ordered.prefix(SummaryLimits.namedInstances) {
        var entry = RecentInstance(of: record, since: starts[id]?.since ?? now, now: now)
        entry.isAdditional = starts[id]?.isAdditional
        // By now, the record of a predecessor has expired.
        if now - entry.since > Int64(entry.leaseSeconds ?? 0) * 2, record.hasEnded != true {
          let others: [Tracked] = byPrefix[entry.prefix, default: []].filter {
            $0.entry.since < entry.since
          }
          if !others.isEmpty, others.allSatisfy({ other in named.contains { $0.id == other.id } }) {
            entry.isAdditional = true
          }
        }
        // The processes of one host share an entry, since each relay must give an instance the same key.
        found[entry.key] =
          found[entry.key] ?? Tracked(id: id, entry: entry, revision: record.accepted?.revision)
        if record.hasEnded != true, record.instance != entry.name,
          found[entry.key]?.entry.name == entry.name
        {
          found[entry.key]?.processes[id] = tracked[entry.key]?.processes[id] ?? now
        }
      }
    }
    return found.mapValues { instance in
      // A young process may be the successor of one whose record has yet to expire.
      let count: Int = instance.processes.values.count {
        now - $0 > Int64(instance.entry.leaseSeconds ?? 0) * 2
      }
      var counted: Tracked = instance
      counted.entry.processes = count > 1 ? count : nil
      return counted
    }
  }
}
