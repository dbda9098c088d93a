import ConfigSyncClient
import EtcdProtos
import Foundation
import RelayCore
import Store
import StoreModel
import SwiftProtobuf
import TextCoding

/// The calls that a relay makes as its own user, to a member, to etcd or to another relay.
struct Upstream: Sendable {
  enum Kind: Sendable {
    /// A member or a relay that has the method `Rights`.
    case current
    /// etcd.
    case plain
  }

  /// The cluster's position, as of a linearizable read.
  struct Head: Sendable {
    var position: ReplicaFeed.Position
    /// 0 if the upstream is a relay that can't reach the cluster.
    var term: UInt64
    var server: UInt64
  }

  /// A failure whose kind is known.
  struct Failure: Error, CustomStringConvertible {
    var kind: FollowerState.Failure
    var description: String
  }

  /// The start of the error in a stale relay's status that gives its age.
  static let ageLabel: String = "configsync: seconds since contact: "

  /// The bytes of a `WatchRequest` with an empty `progress_request`.
  static let progressRequest: [UInt8] = [0x1a, 0]

  let client: ConfigClient
  let scope: RelayScope
  let settings: RelaySettings

  func call<Response: Message>(
    _ path: String, _ request: some Message, kind: RawCall.Kind = .download,
    metadata: [String: String] = [:]
  ) async throws -> Response {
    try Response(
      serializedBytes: try await client.call(
        RawCall(path, kind: kind, metadata: metadata), request: try request.serializedBytes()))
  }

  func rights(_ request: Configsync_V1_RightsRequest) async throws -> Configsync_V1_RightsResponse {
    try await call("/configsync.v1.Configuration/Rights", request)
  }

  /// - Throws: `Failure` for an etcd whose progress notifications can overtake events.
  func identify() async throws -> Kind {
    if try await implements("/configsync.v1.Configuration/Rights") { return .current }
    let status: Etcdserverpb_StatusResponse
    do {
      status = try await call("/etcdserverpb.Maintenance/Status", Etcdserverpb_StatusRequest())
    } catch let refusal as RawStatus where refusal.cause == .permissionDenied {
      // Only recent releases of etcd reserve their status for root.
      return .plain
    }
    let version: [Int] = status.version.split(separator: ".").map {
      Int($0.prefix(while: \.isNumber)) ?? 0
    }
    guard version.lexicographicallyPrecedes(RelayLimits.oldestEtcd) else { return .plain }
    let oldest: String = RelayLimits.oldestEtcd.map(String.init).joined(separator: ".")
    throw Failure(
      kind: .misconfigured,
      description: "the endpoint is etcd \(status.version), which can report progress before it "
        + "has sent all events: a relay needs etcd \(oldest) or later")
  }

  func head() async throws -> Head {
    let header: Etcdserverpb_ResponseHeader = try await count(.single(scope.anchor)).header
    return Head(
      position: ReplicaFeed.Position(
        cluster: header.clusterID, revision: Revision(header.revision)),
      term: header.raftTerm, server: header.memberID)
  }

  /// Returns the time since a stale relay was current; nil if it is of a release that does not say.
  func age(of head: Head) async throws -> Duration? {
    let status: Etcdserverpb_StatusResponse = try await call(
      "/etcdserverpb.Maintenance/Status", Etcdserverpb_StatusRequest())
    guard status.header.memberID == head.server else {
      throw RelayError("the upstream relay has changed")
    }
    return status.errors.compactMap { Int32($0.trimmingPrefix(Upstream.ageLabel)) }.first.map {
      .seconds($0)
    }
  }

  /// Returns the ranges of the scope that the user may read, merged.
  ///
  /// - Throws: `Failure` if the user may not read a prefix.
  func readableRanges(holding replica: Replica?) async throws -> [KeyRange] {
    var denials: [Failure] = []
    var readable: [KeyRange] = []
    for range in scope.required + scope.optional {
      do {
        _ = try await count(range)
        readable.append(range)
      } catch var status as RawStatus where status.cause == .permissionDenied {
        guard scope.required.contains(range) else { continue }
        let keys: String = KeyRangeText.describe(key: range.wire.start, end: range.wire.end)
        status.detail = status.detail ?? "the relay's user has no permission to read \(keys)"
        denials.append(
          Failure(
            kind: replica?.covers(range) == true ? .denied : .misconfigured,
            description: "\(status)"))
      }
    }
    if let denial: Failure = denials.first(where: { $0.kind == .denied }) ?? denials.first {
      throw denial
    }
    return readable.merged
  }

  /// Returns all keys of the ranges at a position, ascending.
  ///
  /// - Throws: `FollowerState.Failure` if they exceed `--max-bytes`.
  func items(in ranges: [KeyRange], at position: ReplicaFeed.Position) async throws -> [ReplicaItem]
  {
    var items: [ReplicaItem] = []
    var bytes: Int = 0
    for range in ranges {
      var request: Etcdserverpb_RangeRequest = Etcdserverpb_RangeRequest(range)
      request.limit = Int64(LinkProgress.firstPageKeys)
      while true {
        let page: (items: [ReplicaItem], hasMore: Bool) = try await read(request, at: position)
        items += page.items
        bytes += FollowerState.liveBytes(of: page.items)
        guard bytes <= settings.maxBytes else { throw FollowerState.Failure.tooLarge }
        request.limit = Int64(
          LinkProgress.pageKeys(
            afterPageOf: page.items.count, bytes: page.items.reduce(0) { $0 + $1.byteCount }))
        guard page.hasMore, let last: ReplicaItem = page.items.last else { break }
        request.key = Data(last.item.key.bytes + [0])
      }
    }
    return items
  }

  /// Returns the keys of a range that a revision has put. Unlike an event, a read says which values are secret.
  func items(in range: KeyRange, changedAt position: ReplicaFeed.Position) async throws
    -> [ReplicaItem]
  {
    var request: Etcdserverpb_RangeRequest = Etcdserverpb_RangeRequest(range)
    request.minModRevision = position.revision.rawValue
    return try await read(request, at: position).items
  }

  /// Returns the oldest of these revisions that the cluster has not compacted; the last if it has compacted all.
  func oldestRevision(among revisions: ClosedRange<Int64>) async throws -> Revision {
    var bounds: ClosedRange<Int64> = revisions
    var next: Int64 = bounds.lowerBound
    while bounds.count > 1 {
      do {
        _ = try await count(.single(scope.anchor), at: next)
        bounds = bounds.lowerBound...next
      } catch let status as RawStatus where status.cause == .compacted {
        bounds = next + 1...bounds.upperBound
      }
      next = (bounds.lowerBound + bounds.upperBound) / 2
    }
    return Revision(bounds.lowerBound)
  }

  private func read(_ request: Etcdserverpb_RangeRequest, at position: ReplicaFeed.Position)
    async throws -> (items: [ReplicaItem], hasMore: Bool)
  {
    var request: Etcdserverpb_RangeRequest = request
    request.revision = position.revision.rawValue
    let view: String = settings.holdsSecrets ? "marked" : "hidden"
    let response: Etcdserverpb_RangeResponse = try await call(
      "/etcdserverpb.KV/Range", request,
      metadata: ["configsync-secrets": view, "configsync-stale": "true"])
    guard response.header.clusterID == position.cluster else {
      throw RelayError("the endpoints belong to different clusters")
    }
    return (response.kvs.map(item), response.more)
  }

  private func item(_ found: Mvccpb_KeyValue) -> ReplicaItem {
    let item: KeyValue = KeyValue(found)
    let isHidden: Bool = item.value == ReplicaItem.hidden
    switch found.secrecy {
    case .plain:
      return ReplicaItem(item, secret: isHidden && !settings.holdsSecrets ? .withheld : nil)
    case .encrypted where !isHidden: return ReplicaItem(item, secret: .known(item.value))
    default: return ReplicaItem(item, secret: .withheld)
    }
  }

  private func count(_ range: KeyRange, at revision: Int64 = 0) async throws
    -> Etcdserverpb_RangeResponse
  {
    var request: Etcdserverpb_RangeRequest = Etcdserverpb_RangeRequest(range)
    request.countOnly = true
    request.revision = revision
    return try await call("/etcdserverpb.KV/Range", request, metadata: ["configsync-stale": "true"])
  }

  func implements(_ path: String) async throws -> Bool {
    do {
      _ = try await client.call(RawCall(path), request: [])
      return true
    } catch let status as RawStatus {
      return status.cause != .unsupported
    }
  }
}

extension Etcdserverpb_RangeRequest {
  init(_ range: KeyRange) {
    self.init()
    key = Data(range.wire.start)
    rangeEnd = Data(range.wire.end)
  }
}

extension KeyValue {
  init(_ item: Mvccpb_KeyValue) {
    self.init(
      key: Key(Array(item.key)), value: Array(item.value),
      createRevision: Revision(item.createRevision), modRevision: Revision(item.modRevision),
      version: item.version, lease: item.lease)
  }
}
