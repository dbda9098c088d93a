package import EtcdProtos
package import Store
import SwiftProtobuf

// The responses that are sent most often.

/// The header of a response, which each one has.
package struct ResponseHeader: Sendable {
  var clusterID: UInt64
  var memberID: UInt64
  /// 0 where etcd sends none.
  var revision: Int64
  var term: UInt64

  package init(clusterID: UInt64, memberID: UInt64, revision: Int64, term: UInt64) {
    self.clusterID = clusterID
    self.memberID = memberID
    self.revision = revision
    self.term = term
  }

  package var message: Etcdserverpb_ResponseHeader {
    var header: Etcdserverpb_ResponseHeader = Etcdserverpb_ResponseHeader()
    header.clusterID = clusterID
    header.memberID = memberID
    header.revision = revision
    header.raftTerm = term
    return header
  }

  /// The bytes of etcd's `ResponseHeader`.
  package var encoded: [UInt8] {
    // Each of the four fields has a tag and up to ten bytes.
    [UInt8](unsafeUninitializedCapacity: 44) { bytes, count in
      func append(tag: UInt8, number: UInt64) {
        guard number != 0 else { return }
        bytes[count] = tag
        count += 1
        var rest: UInt64 = number
        while rest != 0 {
          bytes[count] = UInt8(truncatingIfNeeded: rest) & 0x7f | (rest < 0x80 ? 0 : 0x80)
          count += 1
          rest >>= 7
        }
      }
      append(tag: 0x08, number: clusterID)
      append(tag: 0x10, number: memberID)
      append(tag: 0x18, number: UInt64(bitPattern: revision))
      append(tag: 0x20, number: term)
    }
  }
}

extension TransactionResult {
  /// Returns the bytes of etcd's `TxnResponse`.
  ///
  /// - Parameters:
  ///   - revision: the store's revision after the transaction.
  ///   - header: the bytes of the response's header.
  package func encoded(revision: Int64, header: [UInt8]) throws -> [UInt8] {
    var seen = firstRevision(own: revision)
    let put = try Etcdserverpb_ResponseOp.bytes(of: .put(previous: nil), seen: &seen, own: revision)
    seen = firstRevision(own: revision)
    var response: [UInt8] = []
    response.reserveCapacity(header.count + 16 + results.count * (put.count + 2))
    response.append(0x0a, header)
    if hasSucceeded { response += [0x10, 1] }
    for result in results {
      if case .put(previous: nil) = result {
        seen = revision
        response.append(0x1a, put)
      } else {
        response.append(
          0x1a, try Etcdserverpb_ResponseOp.bytes(of: result, seen: &seen, own: revision))
      }
    }
    return response
  }
}

extension Etcdserverpb_ResponseOp {
  fileprivate static func bytes(
    of result: OperationResult, seen: inout Int64, own: Int64
  ) throws -> [UInt8] {
    try Etcdserverpb_ResponseOp(result, seen: &seen, own: own).serializedBytes()
  }
}

extension [UInt8] {
  /// The bytes of etcd's `WatchResponse` with events.
  ///
  /// - Parameters:
  ///   - header: the bytes of the response's header.
  ///   - events: the bytes of the field `events`, with its tags.
  init(watch: WatchID, header: [UInt8], isFragment: Bool, events: [UInt8]) {
    self = []
    reserveCapacity(header.count + events.count + 16)
    append(0x0a, header)
    if watch != 0 {
      append(0x10)
      append(number: UInt64(bitPattern: watch))
    }
    if isFragment { self += [0x38, 1] }
    append(contentsOf: events)
  }

  /// Appends a field with a tag of one byte.
  fileprivate mutating func append(_ tag: UInt8, _ field: [UInt8]) {
    append(tag)
    append(number: UInt64(field.count))
    append(contentsOf: field)
  }

  fileprivate mutating func append(number: UInt64) {
    var rest = number
    while rest >= 0x80 {
      append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    append(UInt8(rest))
  }
}
