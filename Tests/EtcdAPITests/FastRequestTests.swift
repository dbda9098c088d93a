import EtcdProtos
import Foundation
import GRPCServer
import SwiftProtobuf
import TestSupport
import Testing

@testable import EtcdAPI
@testable import Store

/// The messages that are read and written without swift-protobuf, beside what that makes of them.
@Suite(.onSeparateThreads) struct FastRequestTests {
  private static func bytes(_ random: inout SeededRandomNumbers) -> Data {
    let count = [0, 1, 1, 3, 127, 128, 200].randomElement(using: &random) ?? 1
    return Data((0..<count).map { _ in UInt8.random(in: 0...255, using: &random) })
  }

  private static func put(_ random: inout SeededRandomNumbers) -> Etcdserverpb_PutRequest {
    .with {
      $0.key = bytes(&random)
      $0.value = bytes(&random)
      $0.lease = [0, 0, 1, -1, .max, .min].randomElement(using: &random) ?? 0
      $0.prevKv = Bool.random(using: &random)
      $0.ignoreValue = Int.random(in: 0..<9, using: &random) == 0
      $0.ignoreLease = Int.random(in: 0..<9, using: &random) == 0
    }
  }

  private static func operation(
    _ random: inout SeededRandomNumbers, depth: Int
  ) -> Etcdserverpb_RequestOp {
    var operation = Etcdserverpb_RequestOp()
    switch Int.random(in: 0..<12, using: &random) {
    case 0: operation.requestRange.key = bytes(&random)
    case 1: operation.requestDeleteRange.key = bytes(&random)
    case 2 where depth < 3: operation.requestTxn = transaction(&random, depth: depth + 1)
    case 3 where depth == 0: break
    default: operation.requestPut = put(&random)
    }
    return operation
  }

  private static func transaction(
    _ random: inout SeededRandomNumbers, depth: Int = 0
  ) -> Etcdserverpb_TxnRequest {
    var request = Etcdserverpb_TxnRequest()
    for _ in 0..<Int.random(in: 0..<3, using: &random) {
      request.compare.append(
        .with {
          $0.key = bytes(&random)
          $0.target = .mod
          $0.modRevision = 7
        })
    }
    for _ in 0..<Int.random(in: 0..<5, using: &random) {
      request.success.append(operation(&random, depth: depth))
      if Bool.random(using: &random) { request.failure.append(operation(&random, depth: depth)) }
    }
    return request
  }

  /// Changes some bytes, so that lengths, tags and ends are wrong.
  private static func damage(_ bytes: inout [UInt8], _ random: inout SeededRandomNumbers) {
    for _ in 0..<Int.random(in: 0..<3, using: &random) where !bytes.isEmpty {
      let index = Int.random(in: 0..<bytes.count, using: &random)
      switch Int.random(in: 0..<4, using: &random) {
      case 0: bytes[index] = UInt8.random(in: 0...255, using: &random)
      case 1: bytes.remove(at: index)
      case 2: bytes.insert(UInt8.random(in: 0...255, using: &random), at: index)
      default: bytes.removeSubrange(index...)
      }
    }
  }

  @Test func rangesAreReadAsByProtobuf() throws {
    var random = SeededRandomNumbers(seed: 21)
    var read = 0
    for _ in 0..<20_000 {
      let request = Etcdserverpb_RangeRequest.with {
        $0.key = FastRequestTests.bytes(&random)
        $0.rangeEnd = FastRequestTests.bytes(&random)
        $0.serializable = Bool.random(using: &random)
        if Int.random(in: 0..<4, using: &random) == 0 { $0.limit = 7 }
      }
      var bytes: [UInt8] = try request.serializedBytes()
      FastRequestTests.damage(&bytes, &random)
      guard let call = RangeCall(wire: bytes) else { continue }
      read += 1
      #expect(try RangeCall(Etcdserverpb_RangeRequest(serializedBytes: bytes)) == call)
    }
    #expect(read > 4_000)
  }

  @Test func headersAreWhatProtobufReads() throws {
    for number in [0, 1, 127, 128, UInt64(Int64.max), .max] {
      let header = ResponseHeader(
        clusterID: number, memberID: 5, revision: Int64(truncatingIfNeeded: number), term: number)
      let read = try Etcdserverpb_ResponseHeader(serializedBytes: header.encoded)
      #expect(read.clusterID == number && read.memberID == 5 && read.raftTerm == number)
      #expect(read.revision == Int64(truncatingIfNeeded: number))
    }
  }

  @Test(.integration) func requestsAreReadAsByProtobuf() throws {
    var random = SeededRandomNumbers(seed: 20)
    var read = 0
    for _ in 0..<20_000 {
      var bytes: [UInt8] = try FastRequestTests.put(&random).serializedBytes()
      FastRequestTests.damage(&bytes, &random)
      if let put = PutRequest(wire: bytes) {
        read += 1
        #expect(try PutRequest(Etcdserverpb_PutRequest(serializedBytes: bytes)) == put)
      }
      bytes = try FastRequestTests.transaction(&random).serializedBytes()
      FastRequestTests.damage(&bytes, &random)
      if let transaction = Transaction(wire: bytes) {
        read += 1
        let message = try Etcdserverpb_TxnRequest(serializedBytes: bytes)
        #expect(try Transaction(message) == transaction)
      }
    }
    #expect(read > 10_000)
  }

  @Test func theUsualRequestsNeedNoProtobuf() throws {
    var request = Etcdserverpb_TxnRequest()
    request.success = (0..<3).map { number in
      .with { $0.requestPut.key = Data([number]) }
    }
    #expect(Transaction(wire: try request.serializedBytes())?.success.count == 3)
    request.success[1].requestPut.ignoreLease = true
    request.success[1].requestPut.lease = 1
    #expect(Transaction(wire: try request.serializedBytes()) == nil)
    #expect(
      try Transaction.read(request.serializedBytes()) == .failure(GRPCStatus.leaseProvided))
    #expect(throws: GRPCStatus.self) { _ = try Transaction.read([0x12, 9]) }
  }

  @Test func responsesAreWhatProtobufReads() throws {
    let item = KeyValue(
      key: "k", value: [1], createRevision: Revision(2), modRevision: Revision(3), version: 2,
      lease: 9)
    let range = RangeResult(items: [item], count: 300, hasMore: true)
    let nested = TransactionResult(hasSucceeded: false, results: [.put(previous: nil)])
    let choices: [OperationResult] = [
      .put(previous: nil), .put(previous: item), .range(range), .delete(count: 0, previous: []),
      .delete(count: 1, previous: [item]), .transaction(nested),
    ]
    var random = SeededRandomNumbers(seed: 4)
    for revision in [2, 127, 128, 1 << 40] as [Int64] {
      for count in 0..<12 {
        let result = TransactionResult(
          hasSucceeded: count % 2 == 0,
          results: (0..<count).map { _ in
            choices.randomElement(using: &random) ?? .put(previous: nil)
          })
        var seen = result.firstRevision(own: revision)
        var expected = Etcdserverpb_TxnResponse(result, seen: &seen, own: revision)
        expected.header = .with { $0.revision = revision }
        let bytes = try result.encoded(
          revision: revision, header: expected.header.serializedBytes())
        #expect(try Etcdserverpb_TxnResponse(serializedBytes: bytes) == expected)
        #expect(bytes == (try expected.serializedBytes() as [UInt8]))
      }
    }
  }
}
