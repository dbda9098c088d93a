// The content of the `CheckedFile` with the format `configsync-relay 1`, in the encoding of `ByteWriter`:
//
//     cluster (8) | revision (8) | time of the last contact, in seconds since 1970 (8)
//     count (4) of ranges: key | range end
//     count (4) of keys:   key | value | create revision (8) | mod revision (8) | version (8) | lease (8) | form (1)
//     count (4) of permissions: RightsRequest | RightsResponse
//     the cluster's epoch (8), unless it is 0 or the file has no secret
//
// The form is 0 for a plain value, 1 for a secret, and 2 for a secret whose value is left out.
import BinaryCoding
import ConfigSyncClient
import EtcdProtos
import Foundation
import HostSystem
import Store
import SwiftProtobuf

/// The replica on the disk, from which a relay starts while the cluster is unreachable.
struct ReplicaFile: Sendable {
  struct Content: Sendable {
    var position: ReplicaFeed.Position
    var contact: Date
    var ranges: [KeyRange]
    var items: [ReplicaItem]
    var permissions: [Authority.Saved]
    var secretsEpoch: UInt64 = 0
  }

  private enum Form: UInt8 { case plain, secret, withheld }

  static let name: String = "replica"

  let file: CheckedFile

  init(in directory: String, keyFile: String?, suffix: String = "") {
    file = CheckedFile(
      path: directory + "/" + ReplicaFile.name + suffix, keyFile: keyFile,
      format: "configsync-relay 1")
  }

  var exists: Bool { FileManager.default.fileExists(atPath: file.path) }

  func write(_ content: Content) throws {
    var writer: ByteWriter = ByteWriter()
    writer.write(content.position.cluster)
    writer.write(content.position.revision.rawValue)
    writer.write(Int64(content.contact.timeIntervalSince1970))
    writer.write(UInt32(content.ranges.count))
    for range in content.ranges {
      writer.write(range.wire.start)
      writer.write(range.wire.end)
    }
    writer.write(UInt32(content.items.count))
    for item in content.items { write(item, to: &writer) }
    writer.write(UInt32(content.permissions.count))
    for saved in content.permissions {
      writer.write(try saved.request.serializedBytes() as [UInt8])
      writer.write(try saved.response.serializedBytes() as [UInt8])
    }
    if content.secretsEpoch != 0, content.items.contains(where: { $0.secret != nil }) {
      writer.write(content.secretsEpoch)
    }
    try file.write(writer.bytes)
  }

  /// - Throws: `FileProblem`.
  func read() throws -> Content {
    var reader: ByteReader = ByteReader(try file.read())
    do {
      let position = ReplicaFeed.Position(
        cluster: try reader.read(), revision: Revision(try reader.read()))
      let contact: Date = Date(timeIntervalSince1970: Double(try reader.read() as Int64))
      let ranges: [KeyRange] = try (0..<reader.readCount(minimumSize: 8)).map { _ in
        KeyRange(key: try reader.readBytes(), rangeEnd: try reader.readBytes())
      }
      let items: [ReplicaItem] = try (0..<reader.readCount(minimumSize: 41)).map { _ in
        try readItem(from: &reader)
      }
      let permissions: [Authority.Saved] = try (0..<reader.readCount(minimumSize: 8)).map { _ in
        Authority.Saved(
          request: try .init(serializedBytes: reader.readBytes()),
          response: try .init(serializedBytes: reader.readBytes()))
      }
      let epoch: UInt64 = reader.remaining == 0 ? 0 : try reader.read()
      try reader.expectEnd()
      return Content(
        position: position, contact: contact, ranges: ranges, items: items,
        permissions: permissions, secretsEpoch: epoch)
    } catch {
      throw file.problem("is corrupt")
    }
  }

  func move(to other: ReplicaFile) throws {
    guard exists else { return }
    try other.remove()
    try FileManager.default.moveItem(atPath: file.path, toPath: other.file.path)
  }

  func remove() throws {
    if exists { try FileManager.default.removeItem(atPath: file.path) }
  }

  private func write(_ found: ReplicaItem, to writer: inout ByteWriter) {
    let value: [UInt8]? = found.secret == nil || file.keyFile != nil ? found.value : nil
    let form: Form = found.secret == nil ? .plain : value == nil ? .withheld : .secret
    writer.write(found.item.key.bytes)
    writer.write(value ?? [])
    writer.write(found.item.createRevision.rawValue)
    writer.write(found.item.modRevision.rawValue)
    writer.write(found.item.version)
    writer.write(found.item.lease)
    writer.write(form.rawValue)
  }

  private func readItem(from reader: inout ByteReader) throws -> ReplicaItem {
    let item: KeyValue = KeyValue(
      key: Key(try reader.readBytes()), value: try reader.readBytes(),
      createRevision: Revision(try reader.read()), modRevision: Revision(try reader.read()),
      version: try reader.read(), lease: try reader.read())
    switch Form(rawValue: try reader.readByte()) {
    case .plain: return ReplicaItem(item)
    case .secret: return ReplicaItem(item, secret: .known(item.value))
    case .withheld: return ReplicaItem(item, secret: .withheld)
    case nil: throw DecodingFailure("unknown form of a value")
    }
  }
}
