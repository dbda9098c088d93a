import EtcdProtos
import GRPCServer
import Store
import SwiftProtobuf

// Puts and transactions of many puts are the requests that change configuration. To read them as
// messages and then copy them takes longer than to carry them out, so they are read at once.

protocol FastRequest: Sendable {
  /// etcd's message for the request.
  associatedtype Wire: Message

  /// Reads the bytes of the message; nil if they are unusual or the request is not valid.
  init?(wire bytes: [UInt8])
  /// - Throws: etcd's error for a request that is not valid.
  init(_ message: Wire) throws(GRPCStatus)
}

extension FastRequest {
  /// Reads the bytes of a request. The result is the error of one that is not valid.
  ///
  /// - Throws: if the bytes are no such message.
  static func read(_ bytes: [UInt8]) throws(GRPCStatus) -> Result<Self, GRPCStatus> {
    if let request = Self(wire: bytes) { return .success(request) }
    let message: Wire = try ServiceBase.decode(bytes)
    return Result { () throws(GRPCStatus) in try Self(message) }
  }
}

extension PutRequest: FastRequest {
  /// Reads the bytes of etcd's `PutRequest`; nil if they are unusual or the request is not valid.
  init?(wire bytes: [UInt8]) {
    let request = bytes.withUnsafeBytes { bytes in
      var reader = MessageReader(bytes)
      return PutRequest(&reader)
    }
    guard let request else { return nil }
    self = request
  }

  fileprivate init?(_ reader: inout MessageReader) {
    var (key, value): ([UInt8], [UInt8]) = ([], [])
    // The numbers of the fields 3 to 6.
    var (lease, returnsPrevious, keepsValue, keepsLease) = (
      UInt64(0), UInt64(0), UInt64(0), UInt64(0)
    )
    while !reader.isAtEnd {
      guard let tag = reader.tag() else { return nil }
      if tag == 0x0a || tag == 0x12 {
        guard let data = reader.data() else { return nil }
        if tag == 0x0a { key = data } else { value = data }
        continue
      }
      guard let number = reader.number() else { return nil }
      switch tag {
      case 0x18: lease = number
      case 0x20: returnsPrevious = number
      case 0x28: keepsValue = number
      case 0x30: keepsLease = number
      default: return nil
      }
    }
    // Few requests keep a value or a lease, and they have rules of their own.
    guard !key.isEmpty, keepsValue == 0, keepsLease == 0 else { return nil }
    self.init(
      Key(key), .set(value), lease: .set(Int64(bitPattern: lease)),
      returnsPrevious: returnsPrevious != 0)
  }
}

extension Transaction: FastRequest {
  /// Reads the bytes of etcd's `TxnRequest`; nil if they are unusual or the request is not valid.
  init?(wire bytes: [UInt8]) {
    self.init(compares: [], success: [], failure: [])
    let isRead = bytes.withUnsafeBytes { bytes in
      var reader = MessageReader(bytes)
      while !reader.isAtEnd {
        guard let tag = reader.tag(), var field = reader.message() else { return false }
        switch tag {
        case 0x0a:
          guard let compare = Compare(field) else { return false }
          compares.append(compare)
        case 0x12:
          guard let operation = Store.Operation(&field) else { return false }
          success.append(operation)
        case 0x1a:
          guard let operation = Store.Operation(&field) else { return false }
          failure.append(operation)
        default: return false
        }
      }
      return true
    }
    if !isRead { return nil }
  }
}

extension Compare {
  fileprivate init?(_ reader: MessageReader) {
    guard let message = try? Etcdserverpb_Compare(serializedBytes: reader.rest),
      let compare = try? Compare(message)
    else { return nil }
    self = compare
  }
}

extension Store.Operation {
  fileprivate init?(_ reader: inout MessageReader) {
    let all = reader
    // A put alone is read here, the other operations by swift-protobuf.
    if reader.tag() == 0x12, var field = reader.message(), reader.isAtEnd {
      guard let put = PutRequest(&field) else { return nil }
      self = .put(put)
      return
    }
    guard let message = try? Etcdserverpb_RequestOp(serializedBytes: all.rest),
      let operation = try? Store.Operation(message)
    else { return nil }
    self = operation
  }
}

/// A range request with the state that it wants to see.
struct RangeCall: Hashable, FastRequest {
  var query: RangeQuery
  /// True if the state that this member has applied suffices.
  var isSerializable: Bool

  init(_ message: Etcdserverpb_RangeRequest) throws(GRPCStatus) {
    (query, isSerializable) = (try RangeQuery(message), message.serializable)
  }

  /// Reads a request for the newest versions of a key or a range; nil if it is of another kind.
  init?(wire bytes: [UInt8]) {
    let read = bytes.withUnsafeBytes { bytes -> (key: [UInt8], end: [UInt8], Bool)? in
      var reader = MessageReader(bytes)
      var (key, end, isSerializable): ([UInt8], [UInt8], Bool) = ([], [], false)
      while !reader.isAtEnd {
        switch reader.tag() {
        case 0x0a:
          guard let data = reader.data() else { return nil }
          key = data
        case 0x12:
          guard let data = reader.data() else { return nil }
          end = data
        case 0x38:
          guard let number = reader.number() else { return nil }
          isSerializable = number != 0
        default: return nil
        }
      }
      return (key, end, isSerializable)
    }
    guard let read, !read.key.isEmpty else { return nil }
    query = RangeQuery(KeyRange(key: read.key, rangeEnd: read.end))
    isSerializable = read.2
  }
}
