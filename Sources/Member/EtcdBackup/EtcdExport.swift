import EtcdProtos
import Foundation
package import Store
import SwiftProtobuf

/// A writer of etcd's database. It takes the versions of a saved state in their order, and then the rest.
package struct EtcdExport {
  private var file: BoltWriter

  package init(to path: String) throws { file = try BoltWriter(path) }

  /// Converts a whole state database. Encrypted values stay encrypted.
  package static func convert(_ database: String, to path: String) throws {
    var (state, export) = try (SavedState(database), EtcdExport(to: path))
    while let versions = try state.nextVersions() {
      for version in versions { try export.add(version) }
    }
    try export.finish(state)
  }

  package mutating func add(_ version: SavedVersion) throws {
    let (item, place) = (version.item, EtcdLayout.bytes(version.place))
    var message = Mvccpb_KeyValue()
    message.key = Data(item.key.bytes)
    guard item.version > 0 else {
      return try file.add(place + [EtcdLayout.deletion], message.serializedBytes())
    }
    message.createRevision = item.createRevision.rawValue
    message.modRevision = item.modRevision.rawValue
    (message.version, message.lease, message.value) = (item.version, item.lease, Data(item.value))
    try file.add(place, message.serializedBytes())
  }

  package mutating func finish(_ state: SavedState) throws {
    try file.endBucket(EtcdLayout.keys)
    try state.forEachAuthor { try file.add(EtcdLayout.bytes($0), $1.bytes) }
    try file.endBucket(EtcdLayout.authors)
    let rest = state.rest
    let oldest = rest.compactRevision > Revision(0) ? HistoryPlace(rest.compactRevision, 0) : nil
    try write(EtcdLayout.meta, EtcdLayout.compactions.map { ($0, oldest.map(EtcdLayout.bytes)) })
    try write(
      EtcdLayout.own,
      [
        (EtcdLayout.cluster, EtcdLayout.bytes(Int64(bitPattern: rest.cluster))),
        (EtcdLayout.keyring, rest.keyring.map { EtcdLayout.bytes($0.generation) + $0.bytes }),
      ])
    try file.write(
      EtcdLayout.leases,
      rest.leases.map { lease in
        let message = Leasepb_Lease.with { ($0.id, $0.ttl) = (lease.id, lease.ttl) }
        return (EtcdLayout.bytes(lease.id), try message.serializedBytes())
      })
    try writeAccess(rest)
    for name in EtcdLayout.emptied { try file.endBucket(name) }
    try file.finish()
  }

  private mutating func writeAccess(_ rest: StateBesideKeys) throws {
    try write(
      EtcdLayout.auth,
      [
        (EtcdLayout.authEnabled, [rest.auth.isEnabled ? 1 : 0]),
        (EtcdLayout.authRevision, EtcdLayout.bytes(Int64(bitPattern: rest.auth.revision))),
      ])
    try file.write(
      EtcdLayout.users,
      rest.users.map { name, user in
        var message = Authpb_User()
        (message.name, message.roles) = (Data(name.bytes), user.roles.map(\.description))
        message.password = Data((user.passwordHash ?? "").utf8)
        message.options.noPassword = user.passwordHash == nil
        return (name.bytes, try message.serializedBytes())
      })
    try file.write(
      EtcdLayout.roles,
      rest.roles.map { name, permissions in
        var message = Authpb_Role()
        message.name = Data(name.bytes)
        message.keyPermission = permissions.map(Authpb_Permission.init)
        return (name.bytes, try message.serializedBytes())
      })
  }

  /// Writes a bucket of named values, without those that are nil.
  private mutating func write(_ bucket: String, _ values: [(String, [UInt8]?)]) throws {
    try file.write(
      bucket, values.compactMap { name, value in value.map { (Array(name.utf8), $0) } })
  }
}

extension Authpb_Permission {
  fileprivate init(_ permission: Permission) {
    self.init()
    permType = TypeEnum.allCases[Int(permission.kind.rawValue)]
    (key, rangeEnd) = (Data(permission.range.wire.start), Data(permission.range.wire.end))
  }
}
