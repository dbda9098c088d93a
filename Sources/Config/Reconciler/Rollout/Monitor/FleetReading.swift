import ConfigModel
import RecordModel
import StoreModel

/// The records, markers and rosters of a source's consumers at one revision, by prefix.
struct FleetReading {
  /// A canary's process that has outlived its record.
  struct Loss {
    let id: Int64
    let name: String
    let kind: ProcessFault.Kind
    let program: ProgramTag?
    /// True for a crash whose library could not see why it exited.
    let isUnexplained: Bool
  }

  /// The facts about a process that its followers have together.
  struct Owner {
    /// The prefixes that, with its program, identify its service.
    var prefixes: Set<ExactText> = []
    var labels: [String: String] = [:]
  }

  private(set) var consumers: [[UInt8]: [(id: Int64, record: ConsumerRecord)]] = [:]
  private(set) var losses: [[UInt8]: [Loss]] = [:]
  private(set) var logs: [[UInt8]: [ProcessFault]] = [:]
  private(set) var rosters: [[UInt8]: Roster] = [:]
  /// See `ConsumerRecord.unhealthyExits`.
  private(set) var unhealthyExits: [[UInt8]: Set<Int64>] = [:]
  let visitors: Visitors

  init(of items: [StoredItem], during rollout: RolloutRecord, source: String) {
    var processes: [[UInt8]: [(id: Int64, record: ConsumerRecord)]] = [:]
    for item in items {
      if let fault = ProcessFault(key: item.key, value: item.value) {
        logs[Array(fault.prefix.utf8), default: []].append(fault)
      }
      guard let stored = ConsumerRecord.stored(key: item.key, value: item.value, lease: item.lease)
      else { continue }
      let prefix = Array(stored.prefix.utf8)
      unhealthyExits[prefix, default: []].formUnion(stored.unhealthyExits ?? [])
      let found: [(id: Int64, record: ConsumerRecord)] = stored.identified(lease: item.lease)
      guard !found.isEmpty else { continue }
      processes[prefix, default: []] += found.lazy.filter { $0.record.hasProcess }
    }
    let records = processes.values.joined().lazy.map(\.record)
    let all: [Roster] = Roster.all(
      in: items.lazy.map { ($0.key, $0.value, $0.createRevision, $0.modRevision) },
      consumers: records)
    let guests = Visitors(
      among: records, entries: all.flatMap { $0.instances(.running) + $0.instances(.failed) })
    visitors = guests
    consumers = processes.mapValues {
      $0.filter { $0.record.standing == .serving && !guests.contains($0.record) }
    }
    for roster in all { rosters[Array(roster.prefix.utf8)] = roster }
    let keys = Set(items.map(\.key))
    for item in items {
      guard let marker = TrialMarker(key: item.key, value: item.value), marker.source == source,
        marker.attempt == rollout.attempt
      else { continue }
      let prefix = Array(marker.prefix.utf8)
      let key: ArraySlice<UInt8> = item.key.dropLast(TrialMarker.suffix.utf8.count)
      let found: [TrialMarker.Loss] = marker.losses(
        hasRecord: keys.contains(Array(key)),
        running: marker.canaries == nil ? nil : processes[prefix, default: []].ids)
      let digits = key.split(separator: UInt8(ascii: "@")).last ?? []
      let lease: UInt64 = UInt64(String(decoding: digits, as: UTF8.self), radix: 16) ?? 0
      for loss in found
      where rosters[prefix]?.visitors.contains(loss.name) != true
        && canBlame(loss.crash?.program, named: loss.crash?.programName, under: prefix)
      {
        losses[prefix, default: []].append(
          Loss(
            id: loss.id ?? Int64(bitPattern: lease), name: loss.name,
            kind: loss.hasCrashed ? .crash : .silence, program: loss.crash?.program,
            isUnexplained: loss.crash?.outcome == .unknown))
      }
    }
  }

  /// Returns the canaries of an attempt that were the last of their program to run, and have failed.
  func failedLastRuns(under prefix: [UInt8], attempt: Int64) -> [RecentInstance] {
    (rosters[prefix]?.failedLastRuns ?? []).filter {
      $0.attempt == attempt
        && ($0.hasRecovered == true || canBlame($0.program, named: $0.programName, under: prefix))
    }
  }

  /// Returns false for a command that doesn't work on the live keys, beside instances that do.
  private func canBlame(_ program: ProgramTag?, named name: String?, under prefix: [UInt8]) -> Bool
  {
    guard let program, name == nil,
      consumers[prefix]?.contains(where: { $0.record.program == program }) != true
    else { return true }
    let roster: Roster? = rosters[prefix]
    return roster?.canBlameCandidate(program, named: nil) != false
      && (roster?.works(program) == true
        || consumers[prefix]?.contains(where: \.record.isHealthy) != true)
  }

  var prefixes: Set<[UInt8]> { Set(consumers.keys).union(losses.keys).union(rosters.keys) }

  /// Returns the facts of each process. An unstaged prefix that only one host follows is its private one, and doesn't
  /// identify its service.
  func owners(under settings: RolloutSettings) -> [Int64: Owner] {
    var owners: [Int64: Owner] = [:]
    for (prefix, found) in consumers.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let isShared: Bool =
        settings.stagedFolder(of: prefix) != nil
        || found.contains { $0.record.stableName != found[0].record.stableName }
      // All overrides of single instances count as one, since they may hide a change that the others see.
      let own = ExactText(isShared ? String(decoding: prefix, as: UTF8.self) : "")
      for (id, record) in found {
        let owner: Int64 = record.owner(reportingAs: id)
        owners[owner, default: Owner()].prefixes.insert(own)
        owners[owner]?.labels.merge(record.canary?.labels ?? [:]) { first, _ in first }
      }
    }
    return owners
  }
}

extension TrialMarker {
  /// Reads a marker; nil for any other key. A service may write into its own folder, so a marker for another
  /// prefix does not count.
  init?(key: [UInt8], value: [UInt8]) {
    guard TrialMarker.isKey(key), let marker: TrialMarker = try? ReservedKeys.decode(from: value)
    else { return nil }
    let start: [UInt8] = Array((ReservedKeys.consumers(of: marker.prefix) + "@").utf8)
    guard key.starts(with: start), !key.dropFirst(start.count).contains(UInt8(ascii: "/")) else {
      return nil
    }
    self = marker
  }

  static func isKey(_ key: [UInt8]) -> Bool {
    key.suffix(suffix.utf8.count).elementsEqual(suffix.utf8)
  }
}
