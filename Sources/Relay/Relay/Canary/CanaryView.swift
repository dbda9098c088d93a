import ConfigSyncClient
import Foundation
import RecordModel
import Store
import Synchronization

/// The keys that plain clients get from `relay --canary`: the live keys, with the candidate laid over them while
/// the relay is selected.
///
/// A switch is one batch of events at the revision that caused it. The view always starts on the live keys.
final class CanaryView: Sendable {
  private struct State {
    var canary: CanaryState
    /// The candidate's change to each live key.
    var overlay: [Key: ReplicaItem] = [:]
    /// The position of each prefix.
    var positions: [ConsumerRecord.Position]
    var hasObserved: Bool = false
    var hasSwitched: Bool = false
    /// The keys that an earlier view may have shown with the candidate. The next revision has an event for each.
    var doubtful: Set<Key>
    /// True if reads are forwarded for a secret, so that clients would not get a candidate.
    var lacksSecrets: Bool
  }

  let replica: Replica
  private let folders: [String]
  private let name: String
  private let followsCandidates: Bool
  private let state: Mutex<State>

  init(of source: Replica, folders: [String], settings: RelaySettings) {
    let newest: ReplicaState = source.newest
    replica = Replica(
      of: source.ranges, cluster: source.cluster, revision: newest.revision,
      items: newest.items(in: KeyRange(folder: "")), historyBytes: settings.historyBytes)
    self.folders = folders
    name = settings.name
    followsCandidates = folders.allSatisfy {
      source.covers(KeyRange(folder: CandidateKeys.prefix + $0))
    }
    var canary: CanaryState = CanaryState(
      profile: CanaryProfile(
        name: settings.name, labels: settings.labels,
        leaseSeconds: Int(settings.recordLifetime.components.seconds)))
    canary.noteLive(.accepted)
    let selected: Bool = folders.contains {
      newest.selection(for: $0)?.selects(canary.profile) == true
    }
    let staged: [ReplicaItem] =
      selected ? newest.items(in: KeyRange(folder: CandidateKeys.prefix)) : []
    state = Mutex(
      State(
        canary: canary, positions: folders.map { CanaryView.position(of: $0, in: newest) },
        doubtful: Set(staged.compactMap(\.item.key.liveKey)),
        lacksSecrets: !newest.withheldKeys.isEmpty))
  }

  /// The time for which the candidate may be served without the cluster; nil on the live keys.
  var selectionSeconds: Int? { state.withLock { $0.canary.given?.selection.ttlSeconds } }

  /// The relay's report as an instance. Its clients can't reject anything.
  var report: ConsumerReport {
    state.withLock { state in
      let records: [ConsumerRecord] = zip(folders, state.positions).map { folder, position in
        var record: ConsumerRecord = ConsumerRecord(instance: name, prefix: folder)
        record.firstPrefix = folder == folders[0] ? nil : folders[0]
        record.accepted = position
        record.canary = followsCandidates && !state.lacksSecrets ? state.canary.profile : nil
        if state.canary.trial?.prefixes.contains(folder) == true {
          record.candidate = state.canary.report
        }
        return record
      }
      return ConsumerReport(records: records, markers: state.canary.marker?.markers(of: name) ?? [])
    }
  }

  /// Returns true once after the view has changed keys that no revision names.
  func takeSwitch() -> Bool { state.withLock { exchange(&$0.hasSwitched, with: false) } }

  /// Applies the revisions that the source has just applied.
  func follow(_ batches: [ReplicaBatch], through last: Revision, of source: Replica) {
    state.withLock { state in
      for batch in batches {
        apply(batch, live: source.state(at: batch.revision) ?? source.newest, &state)
      }
      guard replica.revision < last else { return }
      apply(ReplicaBatch(revision: last, changes: []), live: source.newest, &state)
    }
  }

  private func apply(_ batch: ReplicaBatch, live: ReplicaState, _ state: inout State) {
    let former: [Key: ReplicaItem] = state.overlay
    let keys: [Key] = batch.changes.map(\.item.key).filter {
      !$0.bytes.starts(with: ReservedKeys.prefix.utf8)
    }
    let doubtful: Set<Key> = exchange(&state.doubtful, with: [])
    let lacked: Bool = state.lacksSecrets
    if lacked || batch.changes.contains(where: { $0.secret == .withheld }) {
      state.lacksSecrets = !live.withheldKeys.isEmpty
    }
    let mayHaveSwitched: Bool =
      !state.hasObserved || lacked != state.lacksSecrets || keys.contains(where: \.isCandidate)
    if mayHaveSwitched { observe(live, &state) }
    let shown: ReplicaState = replica.newest
    var changes: [ReplicaItem] = batch.changes.filter { change in
      let key: Key = change.item.key
      return state.overlay[key] == nil
        && (former[key] == nil || !change.isDeletion || shown.item(key) != nil)
    }
    var restored: [ReplicaItem] = []
    let switched: Set<Key> = mayHaveSwitched ? Set(former.keys).union(state.overlay.keys) : []
    for key in switched.union(doubtful).subtracting(changes.map(\.item.key)).sorted() {
      let wanted: ReplicaItem? = (state.overlay[key] ?? live.item(key)).flatMap {
        $0.isDeletion ? nil : $0
      }
      if let change = CanaryView.change(
        of: key, from: shown.item(key), to: wanted, at: batch.revision,
        isForced: doubtful.contains(key))
      {
        state.hasSwitched = true
        changes.append(change)
      }
      if let wanted, state.overlay[key] == nil { restored.append(wanted) }
    }
    replica.apply(
      changes.isEmpty ? [] : [ReplicaBatch(revision: batch.revision, changes: changes)],
      through: batch.revision)
    // The event needed the revision of the switch. Later reads get the cluster's, so that compares work again.
    replica.amend(restored)
    for (index, folder) in folders.enumerated()
    where keys.contains(where: { $0.bytes.starts(with: folder.utf8) }) {
      state.positions[index] = CanaryView.position(of: folder, in: live)
    }
  }

  private func observe(_ live: ReplicaState, _ state: inout State) {
    state.hasObserved = true
    guard followsCandidates else { return }
    let candidates: [[Key: ReplicaItem]?] = folders.map {
      state.lacksSecrets ? nil : CanaryView.candidate(of: $0, in: live)
    }
    state.canary.observe(
      zip(folders, candidates).map { folder, changes in
        CanaryState.Prefix(
          name: folder, selection: live.selection(for: folder),
          changes: changes.map { $0.isEmpty ? .absent : .readable } ?? .unreadable)
      })
    if state.canary.overlay.isEmpty { state.canary.noteLive(.accepted) }
    // Plain clients can't be seen crashing, so the switch does not wait for the marker.
    if let marker: CanaryState.Trial = state.canary.marker { state.canary.confirm(marker: marker) }
    state.canary.begin()
    state.canary.accept()
    state.overlay = [:]
    for (folder, changes) in zip(folders, candidates) where state.canary.overlay.contains(folder) {
      state.overlay.merge(changes ?? [:]) { $1 }
    }
  }

  /// Returns the candidate's changes to a prefix; nil if one can't be read.
  private static func candidate(of folder: String, in live: ReplicaState) -> [Key: ReplicaItem]? {
    var changes: [Key: ReplicaItem] = [:]
    for stored in live.items(in: KeyRange(folder: CandidateKeys.prefix + folder)) {
      guard let key: Key = stored.item.key.liveKey else { continue }
      switch stored.value.flatMap(CandidateChange.init(stored:)) {
      case nil: return nil
      case .delete: changes[key] = ReplicaItem(deleting: key, at: stored.item.modRevision)
      case .put(let value, _):
        var item: KeyValue = stored.item
        item.key = key
        item.value = value
        changes[key] = ReplicaItem(item, secret: stored.secret.map { _ in .known(value) })
      }
    }
    return changes
  }

  /// Returns the event that turns one version of a key into another; nil if they have the same value.
  private static func change(
    of key: Key, from shown: ReplicaItem?, to wanted: ReplicaItem?, at revision: Revision,
    isForced: Bool
  )
    -> ReplicaItem?
  {
    guard let wanted else {
      return shown != nil || isForced ? ReplicaItem(deleting: key, at: revision) : nil
    }
    guard isForced || shown?.item.value != wanted.item.value || shown?.secret != wanted.secret
    else {
      return nil
    }
    let item: KeyValue = KeyValue(
      key: key, value: wanted.item.value, createRevision: shown?.item.createRevision ?? revision,
      modRevision: revision, version: (shown?.item.version ?? 0) + 1, lease: 0)
    return ReplicaItem(item, secret: wanted.secret)
  }

  private static func position(of folder: String, in live: ReplicaState) -> ConsumerRecord.Position
  {
    let hasRecords: Bool = ReservedKeys.prefix.utf8.starts(with: folder.utf8)
    let records: Int = hasRecords ? live.count(in: KeyRange(folder: ReservedKeys.prefix)) : 0
    return ConsumerRecord.Position(
      revision: live.revision.rawValue, keys: live.count(in: KeyRange(folder: folder)) - records,
      since: Date().formatted(.iso8601))
  }
}
