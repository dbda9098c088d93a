import BinaryCoding
import ConfigSyncClient
import Crypto
import RecordModel
import RelayCore
import Store
import StoreModel
import TextCoding

/// Keys at one revision, as Consul would send them. All requests for them share it.
final class ConsulContent: Sendable {
  struct Selection: Hashable, Sendable {
    /// The start that the client has asked for.
    var key: Key
    /// The parts of it that the relay follows and the caller may read, in order.
    var ranges: [KeyRange]
    var form: ConsulRequest.Form
  }

  let revision: Int64
  let lastPut: Int64
  let index: ConsulIndex
  /// Nil if no key matches.
  let body: SharedBody?
  let hasSecrets: Bool
  /// The selected ranges without keys.
  let emptyRanges: [KeyRange]
  /// A secret of the body that the relay lacks.
  let withheld: Key?

  init(of selection: Selection, in replica: Replica) {
    let state: ReplicaState = replica.newest
    let items: [ReplicaItem] = selection.ranges.flatMap { state.items(in: $0) }.filter {
      !ReservedKeys.contains($0.item.key.bytes)
    }
    var writer = ByteWriter()
    for item in items {
      writer.write(item.item.key.bytes)
      writer.write(item.hashed(in: replica).value)
    }
    revision = state.revision.rawValue
    lastPut = items.map(\.item.modRevision.rawValue).max() ?? 0
    let index = ConsulIndex(
      revision: selection.form.isSingleKey && !items.isEmpty ? lastPut : revision,
      hash: SHA256.hash(data: writer.bytes).prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    var shown: [ReplicaItem] = items
    let bytes: [UInt8]
    switch selection.form {
    case .raw: bytes = items.first?.value ?? []
    case .entry: bytes = Self.list(items.map { Self.entry($0, modified: index) })
    case .entries:
      bytes = Self.list(
        items.map { Self.entry($0, modified: ConsulIndex(revision: $0.item.modRevision.rawValue)) })
    case .names(let separator):
      bytes = Self.list(Self.names(of: items, after: selection.key, upTo: separator))
      shown = []
    }
    self.index = index
    emptyRanges = selection.ranges.filter { range in !items.contains { range.contains($0.item.key) }
    }
    body = items.isEmpty ? nil : SharedBody(bytes)
    hasSecrets = shown.contains { $0.secret != nil }
    withheld = shown.first { $0.value == nil }?.item.key
  }

  private static func entry(_ stored: ReplicaItem, modified: ConsulIndex) -> String {
    let bytes: [UInt8] = stored.value ?? []
    let value: String = bytes.isEmpty ? "null" : "\"\(Base64.padded.encode(bytes))\""
    let created = ConsulIndex(revision: stored.item.createRevision.rawValue)
    return
      #"{"LockIndex":0,"Key":\#(name(stored.item.key.bytes[...])),"Flags":0,"Value":\#(value),"#
      + #""CreateIndex":\#(created.rawValue),"ModifyIndex":\#(modified.rawValue)}"#
  }

  private static func names(of items: [ReplicaItem], after start: Key, upTo separator: [UInt8])
    -> [String]
  {
    var names: [ArraySlice<UInt8>] = []
    for key in items.map(\.item.key.bytes) {
      let end: Int? =
        separator.isEmpty
        ? nil : key.dropFirst(start.bytes.count).firstRange(of: separator)?.upperBound
      let cut: ArraySlice<UInt8> = key[..<(end ?? key.endIndex)]
      if cut != names.last { names.append(cut) }
    }
    return names.map(name)
  }

  private static func name(_ key: ArraySlice<UInt8>) -> String {
    Quoting.double(String(decoding: key.dropFirst(), as: UTF8.self))
  }

  private static func list(_ items: [String]) -> [UInt8] {
    Array("[\(items.joined(separator: ","))]".utf8)
  }
}
