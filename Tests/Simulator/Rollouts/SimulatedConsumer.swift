import Reconciler
import RecordModel

/// An instance of a service across its restarts.
struct SimulatedInstance: Sendable {
  var profile: CanaryProfile
  var prefixes: [String]
  /// True if the service rejects all keys, also the live ones.
  var isBroken: Bool = false
}

/// A run of an instance. The real `CanaryState` decides; this type replaces its owner in the client
/// library, which needs a network.
// Unchecked: a simulation runs in one thread.
final class SimulatedConsumer: @unchecked Sendable {
  private typealias Keys = RolloutBranch.Keys

  private static let retry: Duration = .seconds(1)

  private let stage: RolloutStage
  private let process: SimulatedProcess
  private let store: ProcessTarget
  private let instance: SimulatedInstance
  private let doorbell: Doorbell = Doorbell()
  private var random: SeededRandom
  private var canary: CanaryState
  private var isStale: Bool = true
  private var isStopping: Bool = false
  private var live: Keys?
  private var changes: [(key: String, change: CandidateChange)] = []
  /// The revision of each prefix's selection, as last read.
  private var fences: [String: StoreTransaction.Fence] = [:]
  /// The keys that the service was given last, and whether it has accepted them.
  private var judged: (keys: Keys, isAccepted: Bool)?
  private var acceptsLiveKeys: Bool = true
  private var lease: Int64?
  private var nextRenewal: Duration = .zero
  private var published: (records: [ConsumerRecord], marker: CanaryState.Trial?)?
  /// Keys of the markers that may be in the store.
  private var markers: [[UInt8]] = []

  init(_ instance: SimulatedInstance, in process: SimulatedProcess, on stage: RolloutStage) {
    self.stage = stage
    self.process = process
    self.instance = instance
    store = ProcessTarget(process: process, stage: stage)
    random = SeededRandom(seed: stage.world.options.seed, purpose: "\(stage.world.events)")
    canary = CanaryState(profile: instance.profile)
  }

  /// Asks for a clean exit, as SIGTERM does.
  func stop() {
    isStopping = true
    doorbell.ring(.keys)
  }

  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.watch() }
      while !Task.isCancelled, !isStopping {
        var pause: Duration = SimulatedConsumer.retry
        do {
          try await refresh()
          pause = max(.zero, min(nextRenewal, canary.deadline ?? nextRenewal) - process.uptime)
        } catch {
          isStale = true
          canary.disconnect(at: process.uptime)
          load()
        }
        _ = await doorbell.wait(atMost: pause, on: process.timers)
      }
      group.cancelAll()
    }
    guard let lease, !Task.isCancelled else { return }
    let records: [[UInt8]] = instance.prefixes.map {
      Array(ReservedKeys.consumer(of: $0, lease: lease).utf8)
    }
    // If this fails, the exit looks like a crash.
    _ = try? await store.commit(StoreTransaction(fences: [], puts: [], deletes: markers + records))
  }

  private func watch() async {
    let prefixes: [String] = instance.prefixes.flatMap { [$0, CandidateKeys.prefix + $0] }
    repeat {
      // A watch that fails is created again, and then causes a reading.
      try? await stage.ledger.watch(under: prefixes) { _ in
        try await process.receive()
        isStale = true
        doorbell.ring(.keys)
      }
    } while (try? await process.timers.sleep(for: SimulatedConsumer.retry)) != nil
  }

  private func refresh() async throws {
    if isStale {
      isStale = false
      try await read()
    }
    repeat {
      load()
    } while try await publish()
  }

  /// Reads the live keys and the candidate at one revision.
  private func read() async throws {
    let items: [StoredItem] = try await store.items(
      underEach: instance.prefixes.flatMap { [$0, CandidateKeys.prefix + $0] })
    var keys: Keys = [:]
    var selections: [String: Selection] = [:]
    changes = []
    for item in items {
      switch CandidateKey(item.key) {
      case nil: keys[item.key.text] = item.value.text
      case .selection(let folder):
        selections[folder.text] = stage.checks.decoded(item)
        fences[folder.text] = StoreTransaction.Fence(key: item.key, modRevision: item.modRevision)
      case .change(let key):
        changes += CandidateChange(stored: item.value).map { [(key.text, $0)] } ?? []
      case .folderMark: break
      }
    }
    live = keys
    canary.observe(
      instance.prefixes.map { prefix in
        let isChanged: Bool = changes.contains { $0.key.hasPrefix(prefix) }
        return CanaryState.Prefix(
          name: prefix, selection: selections[prefix], changes: isChanged ? .readable : .absent)
      })
  }

  /// Gives the service the keys that it must have now.
  private func load() {
    canary.advance(to: process.uptime)
    guard process.isAlive, let live, !live.isEmpty else { return }
    let overlay: [String] = canary.overlay
    if !overlay.isEmpty {
      var keys: Keys = live
      for (key, change) in changes where overlay.contains(where: key.hasPrefix) {
        keys[key] = if case .put(let value, _) = change { value.text } else { nil }
      }
      canary.begin()
      if judge(keys, live: live) { return canary.accept() }
      canary.reject(because: "defective")
    }
    acceptsLiveKeys = judge(live, live: live)
    canary.noteLive(acceptsLiveKeys ? .accepted : .rejected)
  }

  /// Returns true if the service accepts the keys. Only a candidate crashes it, since a fleet that
  /// can't start would test nothing.
  private func judge(_ keys: Keys, live: Keys) -> Bool {
    if let judged, judged.keys == keys { return judged.isAccepted }
    stage.checks.loaded(keys, by: instance, trial: keys == live ? nil : canary.given?.selection)
    let added: [RolloutBranch.Defect] = keys.compactMap { key, value in
      live[key] == value ? nil : RolloutBranch.Defect(value: value)
    }
    if added.contains(.crashes) { process.kill() }
    if added.contains(.exitsLater) {
      stage.after(.milliseconds(random.number(in: 1...1000))) { [process] in process.kill() }
    }
    let isAccepted: Bool =
      !instance.isBroken && !keys.values.contains { RolloutBranch.Defect(value: $0) == .rejected }
    judged = (keys, isAccepted)
    return isAccepted
  }

  /// Renews the lease if that is due, and writes records and markers in one transaction.
  ///
  /// - Returns: true if the store has new markers or records.
  private func publish() async throws -> Bool {
    let lease: Int64 = try await currentLease()
    let records: [ConsumerRecord] = instance.prefixes.map(record)
    let marker: CanaryState.Trial? = canary.marker
    if let published, published == (records, marker) { return false }
    var transaction: StoreTransaction = StoreTransaction(fences: [], puts: [], deletes: [])
    for record in records {
      let key: String = ReservedKeys.consumer(of: record.prefix, lease: lease)
      transaction.leasedPuts.append(
        .init(key: Array(key.utf8), value: try ReservedKeys.encode(record), lease: lease))
      guard let marker, marker.prefixes.contains(record.prefix) else { continue }
      let value = TrialMarker(
        instance: record.instance, prefix: record.prefix, of: marker.selection)
      transaction.puts.append(
        (Array((key + TrialMarker.suffix).utf8), try ReservedKeys.encode(value)))
    }
    let wanted: [[UInt8]] = transaction.puts.map(\.key)
    transaction.deletes = markers.filter { !wanted.contains($0) }
    markers = transaction.deletes + wanted
    published = nil
    transaction.fences = marker?.prefixes.prefix(1).compactMap { fences[$0] } ?? []
    guard try await store.commit(transaction) != .fenced else {
      // The selection has changed or is gone. Only the records are written.
      transaction.fences = []
      transaction.puts = []
      transaction.deletes = []
      _ = try await store.commit(transaction)
      return false
    }
    markers = wanted
    published = (records, marker)
    if let marker { canary.confirm(marker: marker) }
    return true
  }

  private func currentLease() async throws -> Int64 {
    if let lease, process.uptime < nextRenewal { return lease }
    let seconds: Int64 = Int64(instance.profile.leaseSeconds)
    let due: Duration = process.uptime + .seconds(seconds) / 3
    if let old: Int64 = lease, try await !store.renewLease(old) {
      lease = nil
      published = nil
    }
    let current: Int64 =
      if let lease { lease } else { try await store.grantLease(seconds: seconds) }
    lease = current
    nextRenewal = due
    return current
  }

  private func record(of prefix: String) -> ConsumerRecord {
    var record: ConsumerRecord = ConsumerRecord(instance: instance.profile.name, prefix: prefix)
    let position: ConsumerRecord.Position = .init(revision: 0, keys: 0, since: "")
    record.firstPrefix = prefix == instance.prefixes.first ? nil : instance.prefixes.first
    record.accepted = judged == nil ? nil : position
    record.rejected = acceptsLiveKeys ? nil : position
    record.canary = instance.profile
    record.candidate = canary.trial?.prefixes.contains(prefix) == true ? canary.report : nil
    return record
  }
}

extension [UInt8] {
  var text: String { String(decoding: self, as: UTF8.self) }
}
