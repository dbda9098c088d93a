import ConfigSyncClient
import EtcdProtos
import Foundation
import RecordModel
import Store
import StoreModel
import SwiftProtobuf

/// Writes a top-level relay's summaries to the store. Records have a lease, and markers and registrations outlive it.
///
/// One task at a time may call it.
actor SummaryWriter {
  private struct Entry: Equatable {
    var value: [UInt8]
    var lease: Int64
  }

  private struct Lease {
    var id: Int64
    var renewedAt: ContinuousClock.Instant
    /// The replica at the time of the grant. After a restore, the same lease may have older records.
    var replica: ObjectIdentifier?
  }

  private struct Encoding {
    var summary: ReportBoard.Summary
    var lease: Int64
    var entries: [ExactText: [ExactText: Entry?]]
  }

  private let upstream: Upstream
  private let keeper: ReplicaKeeper
  private var lease: Lease?
  /// A lease whose writes are in doubt. It is revoked once another one has the records.
  private var retired: Int64?
  /// The keys that the store may have, by prefix. An entry is nil if its write is in doubt.
  private var written: [ExactText: [ExactText: Entry?]] = [:]

  /// The registrations that were written or, if nil, deleted under this lease, by key.
  private var registered: [String: RelayRecord?] = [:]
  /// The last summary. It is passed again for each renewal of the lease, and may name a whole fleet.
  private var encoded: Encoding?
  private var feed = RosterFeed()
  /// The lease of the rosters' entries. It lasts for a day, so that an outage of the relay does not hide its instances.
  private var rosterLease: (id: Int64, renewedAt: ContinuousClock.Instant?)?
  /// The revision of the last write to a roster.
  private var rosterRevision: Int64?
  private static let rosterSeconds: Int64 = 86_400

  init(upstream: Upstream, keeper: ReplicaKeeper) {
    self.upstream = upstream
    self.keeper = keeper
  }

  var hasLease: Bool { lease != nil }

  /// Renews the lease if that is due, and writes what has changed.
  func write(_ summary: ReportBoard.Summary) async throws {
    let id: Int64 = try await currentLease()
    do {
      // In this order, no relay seems to be missing for a moment.
      try await register(summary.report.relays, that: .stopped)
      try await renewRosterLease()
      var next: RosterFeed = feed
      let now = Int64(Date().timeIntervalSince1970)
      let changes: [String: RecentInstance?] = next.changes(
        for: summary.report, now: (time: now, revision: rosterRevision))
      // A reader that misses a process must already find the cause.
      try await log(next.faults(in: summary.report, now: now))
      try await enter(changes.filter { $0.value?.state != .running })
      try await replace(with: try encoding(of: summary, lease: id).entries)
      try await enter(changes.filter { $0.value?.state == .running })
      feed = next
      try await register(summary.report.relays, that: .running)
    } catch {
      rosterLease?.renewedAt = nil
      // A write that is still in flight fails once its lease is gone.
      if !(error is RawStatus), retired == nil { retired = lease.take()?.id }
      throw error
    }
    // If this fails, the lease expires.
    if let old: Int64 = retired.take() { try? await upstream.client.revokeLease(old) }
  }

  func removeAll(after report: ConsumerReport) async throws {
    if !written.isEmpty { try await register(report.relays, that: .stopped) }
    try await replace(with: [:])
    if let id: Int64 = lease.take()?.id { try await upstream.client.revokeLease(id) }
  }

  /// Writes the registrations of the running relays, or deletes those of the stopped ones.
  private func register(_ relays: [RelayRecord], that presence: RelayRecord.Presence) async throws {
    var wanted: [String: RelayRecord?] = [:]
    for relay in relays where relay.presence == .stopped {
      wanted[relay.registrationKey] = .some(nil)
    }
    for relay in relays where relay.presence == .running {
      var registration: RelayRecord = relay.registration
      registration.keepsRosters = true
      registration.topRelay = relays.first?.name
      registration.listedUnder = upstream.scope.folders[0]
      wanted[relay.registrationKey] = registration
    }
    registered = registered.filter { wanted[$0.key] != nil }
    var due = wanted.filter {
      registered[$0.key] != .some($0.value) && ($0.value == nil) == (presence == .stopped)
    }.sorted { $0.key < $1.key }[...]
    while case let part = due.prefix(RelayLimits.operations), !part.isEmpty {
      var request = Etcdserverpb_TxnRequest()
      request.success = try part.flatMap { key, record in
        operations(
          from: [:],
          to: [
            ExactText(key): try record.map { Entry(value: try ReservedKeys.encode($0), lease: 0) }
          ])
      }
      let _: Etcdserverpb_TxnResponse = try await upstream.call(
        "/etcdserverpb.KV/Txn", request, kind: .write)
      for (key, record) in part { registered[key] = .some(record) }
      due.removeFirst(part.count)
    }
  }

  private func renewRosterLease() async throws {
    guard let known = rosterLease,
      known.renewedAt.map({ $0.duration(to: .now) > .seconds(RecentInstance.lifetimeSeconds) })
        ?? true
    else { return }
    rosterLease = try await upstream.client.renewLease(known.id) == nil ? nil : (known.id, .now)
    if rosterLease == nil { feed.invalidate() }
  }

  private func enter(_ changes: [String: RecentInstance?]) async throws {
    if rosterLease == nil, !changes.isEmpty {
      rosterLease = (try await upstream.client.grantLease(seconds: Self.rosterSeconds).id, .now)
    }
    var due: ArraySlice<(key: String, value: RecentInstance?)> = changes.sorted { $0.key < $1.key }[
      ...]
    while case let part = due.prefix(RelayLimits.operations), !part.isEmpty {
      var request = Etcdserverpb_TxnRequest()
      for (key, instance) in part {
        let lease: Int64? =
          switch instance?.lease {
          case .running?: rosterLease?.id
          case .failure(let name)?: try await upstream.client.rosterLease(for: [name])
          case .some(.none), nil: 0
          }
        guard let lease else { continue }
        let entry: Entry? = try instance.map {
          Entry(value: try ReservedKeys.encode($0), lease: lease)
        }
        request.success += operations(from: [:], to: [ExactText(key): entry])
      }
      let response: Etcdserverpb_TxnResponse = try await upstream.call(
        "/etcdserverpb.KV/Txn", request, kind: .write)
      rosterRevision = response.header.revision
      due.removeFirst(part.count)
    }
  }

  private func log(_ faults: [ProcessFault]) async throws {
    var due = try await upstream.client.puts(of: faults)[...]
    while case let part = due.prefix(RelayLimits.operations), !part.isEmpty {
      var request = Etcdserverpb_TxnRequest()
      request.success = part.flatMap {
        operations(
          from: [:],
          to: [
            ExactText(String(decoding: $0.key, as: UTF8.self)):
              Entry(value: $0.value, lease: $0.lease)
          ])
      }
      let _: Etcdserverpb_TxnResponse = try await upstream.call(
        "/etcdserverpb.KV/Txn", request, kind: .write)
      due.removeFirst(part.count)
    }
  }

  private func currentLease() async throws -> Int64 {
    let lifetime: Duration = upstream.settings.recordLifetime
    let replica: ObjectIdentifier? = keeper.served.map { ObjectIdentifier($0.replica) }
    if let known: Lease = lease, known.replica != nil, known.replica != replica {
      retired = lease.take()?.id
    }
    if let known: Lease = lease {
      lease?.replica = replica
      guard known.renewedAt.duration(to: .now) > lifetime / 4 else { return known.id }
      let now: ContinuousClock.Instant = .now
      if try await upstream.client.renewLease(known.id) != nil {
        lease?.renewedAt = now
        return known.id
      }
    }
    let id: Int64 = try await upstream.client.grantLease(seconds: lifetime.components.seconds).id
    rosterLease?.renewedAt = nil
    feed.invalidate()
    registered = [:]
    lease = Lease(id: id, renewedAt: .now, replica: replica)
    return id
  }

  private func encoding(of summary: ReportBoard.Summary, lease: Int64) throws -> Encoding {
    if let encoded, encoded.lease == lease, encoded.summary == summary { return encoded }
    let fresh = Encoding(
      summary: summary, lease: lease, entries: try entries(of: summary.report, lease: lease))
    encoded = fresh
    return fresh
  }

  private func entries(of report: ConsumerReport, lease: Int64) throws
    -> [ExactText: [ExactText: Entry?]]
  {
    var entries: [ExactText: [ExactText: Entry?]] = [:]
    func add(_ value: some Encodable, under prefix: String, suffix: String = "", lease owner: Int64)
      throws
    {
      let key: String = ReservedKeys.consumer(of: prefix, lease: lease) + suffix
      entries[ExactText(prefix), default: [:]][ExactText(key)] = Entry(
        value: try ReservedKeys.encode(value), lease: owner)
    }
    for record in report.records { try add(record, under: record.prefix, lease: lease) }
    for marker in report.markers {
      try add(marker, under: marker.prefix, suffix: TrialMarker.suffix, lease: 0)
    }
    let first: String = upstream.scope.folders[0]
    let listKey = ExactText(RelayRecord.listKey(under: first, lease: lease))
    entries[ExactText(first), default: [:]][listKey] = Entry(
      value: try ReservedKeys.encode(report.relays.filter { $0.presence != .stopped }), lease: lease
    )
    return entries
  }

  /// Writes few transactions. The record and the marker of a prefix change in the same one.
  private func replace(with wanted: [ExactText: [ExactText: Entry?]]) async throws {
    var request: Etcdserverpb_TxnRequest = Etcdserverpb_TxnRequest()
    var included: [ExactText] = []
    let changed: [ExactText] = Set(wanted.keys).union(written.keys).sorted()
      .filter { wanted[$0] != written[$0] }
    for prefix in changed {
      request.success += operations(from: written[prefix] ?? [:], to: wanted[prefix] ?? [:])
      included.append(prefix)
      guard request.success.count >= RelayLimits.operations || prefix == changed.last else {
        continue
      }
      let before: [ExactText: [ExactText: Entry?]] = written
      for prefix in included {
        written[prefix] = (written[prefix] ?? [:]).merging(wanted[prefix] ?? [:]) { $1 }
          .mapValues { _ in nil }
      }
      do {
        let _: Etcdserverpb_TxnResponse = try await upstream.call(
          "/etcdserverpb.KV/Txn", request, kind: .write)
      } catch let refusal as RawStatus {
        written = before
        throw refusal
      }
      for prefix in exchange(&included, with: []) { written[prefix] = wanted[prefix] }
      request.success = []
    }
  }

  private func operations(from old: [ExactText: Entry?], to new: [ExactText: Entry?])
    -> [Etcdserverpb_RequestOp]
  {
    Set(old.keys).union(new.keys).sorted().filter { old[$0] != new[$0] }.map { key in
      var operation: Etcdserverpb_RequestOp = Etcdserverpb_RequestOp()
      guard let entry: Entry = new[key] ?? nil else {
        operation.requestDeleteRange.key = Data(key.bytes)
        return operation
      }
      operation.requestPut.key = Data(key.bytes)
      operation.requestPut.value = Data(entry.value)
      operation.requestPut.lease = entry.lease
      return operation
    }
  }
}
