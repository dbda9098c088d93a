/// The result of a range request, to be encoded for a client.
package struct RangeAnswer: Sendable {
  private enum Content: Sendable {
    case selection(KeySelection)
    case result(RangeResult)
  }

  /// The position at which the keys were read.
  package let state: StorePosition
  private let content: Content

  init(_ selection: KeySelection, at state: StorePosition) {
    (self.state, content) = (state, .selection(selection))
  }

  init(_ result: RangeResult, at state: StorePosition) {
    (self.state, content) = (state, .result(result))
  }

  /// Returns the bytes of etcd's `RangeResponse`.
  ///
  /// - Parameter header: the bytes of its `ResponseHeader`.
  package func response(header: [UInt8]) -> [UInt8] {
    switch content {
    case .selection(let selection): selection.response(header: header)
    case .result(let result): result.response(header: header)
    }
  }
}

extension RangeResult {
  fileprivate func response(header: [UInt8]) -> [UInt8] {
    let itemBytes = items.reduce(0) { $0 + $1.withView(\.answerBytes) }
    return RangeResponse(header: header, itemBytes: itemBytes, count: count, hasMore: hasMore)
      .encoded { writer in for item in items { item.withView { $0.write(to: &writer) } } }
  }
}

/// The parts of etcd's `RangeResponse`.
struct RangeResponse {
  var header: [UInt8]
  /// The size of all fields `kvs` together.
  var itemBytes: Int
  var count: Int
  var hasMore: Bool

  func encoded(_ writeItems: (inout FieldWriter) -> Void) -> [UInt8] {
    let headerBytes = 1 + ItemField.size(ofNumber: UInt64(header.count)) + header.count
    let countBytes = count == 0 ? 0 : 1 + ItemField.size(ofNumber: UInt64(count))
    let total = headerBytes + itemBytes + (hasMore ? 2 : 0) + countBytes
    return [UInt8](unsafeUninitializedCapacity: total) { target, initialized in
      var writer = FieldWriter(UnsafeMutableRawBufferPointer(target))
      writer.write(0x0a, UInt64(header.count))
      writer.write(header)
      writeItems(&writer)
      if hasMore { writer.write(0x18, 1) }
      if count > 0 { writer.write(0x20, UInt64(count)) }
      precondition(writer.position == total, "an answer has another length than computed")
      initialized = total
    }
  }
}
