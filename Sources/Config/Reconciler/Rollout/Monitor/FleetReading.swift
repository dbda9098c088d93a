import ConfigModel
import RecordModel
import StoreModel

/// The records, markers and rosters of a source's consumers at one revision, by prefix.
struct FleetReading {
  private(set) var consumers: [[UInt8]: [(id: Int64, record: ConsumerRecord)]] = [:]
  /// The canaries that have reported a crash, and those that have only stopped reporting.
  private(set) var crashed: [[UInt8]: Set<String>] = [:]
  private(set) var silent: [[UInt8]: [String]] = [:]
  private(set) var rosters: [[UInt8]: Roster] = [:]
  /// The prefixes of instances that have exited after a failure.
  private(set) var failing: Set<[UInt8]> = []

  init(of items: [StoredItem], during rollout: RolloutRecord, source: String) {
    for item in items {
      let found: [(id: Int64, record: ConsumerRecord)] = ConsumerRecord.identified(
        key: item.key, value: item.value, lease: item.lease)
      // The consumers of one key have the same prefix.
      guard let prefix: [UInt8] = found.first.map({ Array($0.record.prefix.utf8) }) else {
        continue
      }
      consumers[prefix, default: []] += found.lazy.filter { $0.record.hasEnded != true }
      if found.contains(where: { $0.record.hasEnded == true }) { failing.insert(prefix) }
    }
    for roster in Roster.all(
      in: items.lazy.map { ($0.key, $0.value, $0.createRevision, $0.modRevision) },
      consumers: consumers.values.joined().lazy.map(\.record))
    {
      rosters[Array(roster.prefix.utf8)] = roster
      if !roster.failed.isEmpty { failing.insert(Array(roster.prefix.utf8)) }
    }
    let keys = Set(items.map(\.key))
    for item in items {
      guard let marker = TrialMarker(key: item.key, value: item.value), marker.source == source,
        marker.attempt == rollout.attempt
      else { continue }
      let prefix = Array(marker.prefix.utf8)
      for (name, hasCrashed) in marker.losses(
        hasRecord: keys.contains(item.key.dropLast(TrialMarker.suffix.utf8.count)),
        running: marker.canaries == nil ? nil : consumers[prefix, default: []].ids)
      {
        if hasCrashed {
          crashed[prefix, default: []].insert(name)
        } else {
          silent[prefix, default: []].append(name)
        }
      }
    }
  }

  var prefixes: Set<[UInt8]> {
    Set(consumers.keys).union(crashed.keys).union(silent.keys).union(rosters.keys)
  }

  /// Returns the prefixes that identify each instance's service. An unstaged prefix that only one host follows is its
  /// private one, and doesn't count.
  func services(under settings: RolloutSettings) -> [Int64: Set<ExactText>] {
    var services: [Int64: Set<ExactText>] = [:]
    for (prefix, found) in consumers {
      let isShared: Bool =
        settings.stagedFolder(of: prefix) != nil
        || found.contains { $0.record.stableName != found[0].record.stableName }
      // All overrides of single instances count as one, since they may hide a change that the others see.
      let own: Set<ExactText> = [ExactText(isShared ? String(decoding: prefix, as: UTF8.self) : "")]
      services.merge(found.lazy.map { ($0.id, own) }) { $0.union($1) }
    }
    return services
  }
}
