import CNGHTTP2
import EtcdProtos
import Foundation
import NIOCore
import NIOEmbedded
import SwiftProtobuf

@testable import EtcdAPI
@testable import GRPCServer
@testable import Gateway
@testable import PeerTransport
@testable import Store

/// Delegate of an HTTP/2 session that reads like a connection, but starts no calls.
private final class Connection: HTTP2SessionDelegate {
  var session: HTTP2Session?
  private var readers: [Int32: GRPCMessageReader] = [:]

  func began(stream: Int32) { readers[stream] = GRPCMessageReader() }
  func received(
    name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>, stream: Int32
  ) {
    if name.elementsEqual("grpc-timeout".utf8) {
      _ = parseTimeout(String(decoding: value, as: UTF8.self))
    }
  }
  func receivedHeaders(stream: Int32) {}
  func received(data: UnsafeBufferPointer<UInt8>, stream: Int32) {
    readers[stream]?.append(data)
    readers[stream]?.encoding = "gzip"
    do {
      while try readers[stream]?.take(limit: 1 << 20) != nil {}
    } catch {
      session?.reset(stream: stream, error: NGHTTP2_CANCEL)
    }
  }
  func ended(stream: Int32) {
    session?.respond(stream: stream, headers: HTTP2Fields([(":status", "200")]), withData: false)
  }
  func sentFrame(stream: Int32, endsStream: Bool) {}
  func pinged() {}
  func closed(stream: Int32) { readers[stream] = nil }
  func provide(stream: Int32, capacity: Int) -> HTTP2Provided { .wait }
  func move(count: Int, of stream: Int32, to output: inout ByteBuffer) -> Bool { false }
}

func fuzzHTTP2(_ bytes: [UInt8]) {
  let connection = Connection()
  guard let session = try? HTTP2Session(limits: GRPCLimits(), delegate: connection) else { return }
  connection.session = session
  let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 0, 4, 0, 0, 0, 0, 0]
  for part in [preface, bytes] {
    do {
      try part.withUnsafeBytes { try session.receive($0) }
      while try session.takeOutput() != nil {}
    } catch {
      return
    }
  }
}

func fuzzMessages(_ bytes: [UInt8]) {
  var reader = GRPCMessageReader()
  reader.encoding = "gzip"
  bytes.withUnsafeBufferPointer { reader.append($0) }
  while let taken = try? reader.take(limit: 1 << 20) {
    precondition(taken.message.count <= 1 << 20)
  }
}

/// Decodes the input as a request of the API, chosen by its first byte, and converts the request to
/// a command of the store.
func fuzzRequests(_ bytes: [UInt8]) {
  guard let kind = bytes.first else { return }
  let rest = Array(bytes.dropFirst())
  switch kind % 8 {
  case 0: _ = (try? Etcdserverpb_RangeRequest(serializedBytes: rest)).map { try? RangeQuery($0) }
  case 1:
    let put = (try? Etcdserverpb_PutRequest(serializedBytes: rest)).flatMap { try? PutRequest($0) }
    if let fast = PutRequest(wire: rest) { precondition(fast == put, "read otherwise") }
    if let put { checkCommand(.put(put)) }
  case 2:
    guard let request = try? Etcdserverpb_DeleteRangeRequest(serializedBytes: rest),
      let delete = try? DeleteRequest(request)
    else { return }
    checkCommand(.delete(delete))
  case 3, 4:
    let transaction = (try? Etcdserverpb_TxnRequest(serializedBytes: rest))
      .flatMap { try? Transaction($0) }
    if let fast = Transaction(wire: rest) { precondition(fast == transaction, "read otherwise") }
    guard let transaction, (try? transaction.validate()) != nil else { return }
    checkCommand(.transaction(transaction))
  case 5: _ = try? Etcdserverpb_WatchRequest(serializedBytes: rest)
  case 6: _ = try? Etcdserverpb_AuthRoleGrantPermissionRequest(serializedBytes: rest)
  default: _ = try? V3electionpb_ProclaimRequest(serializedBytes: rest)
  }
}

/// Checks that a command is read back from its encoding unchanged.
private func checkCommand(_ action: Command.Action) {
  let command = Command(
    request: RequestID(member: 1, number: 2), caller: .user("u", provenAt: 3), action: action)
  guard let again = try? Command(decoding: command.encoded()) else {
    fatalError("a command can't be read back")
  }
  precondition(again == command, "a command is read back as another")
}

func fuzzJSON(_ bytes: [UInt8]) {
  guard let kind = bytes.first else { return }
  let paths = ["/kv/range", "/kv/put", "/kv/txn", "/auth/role/grant"]
  let route = GatewayRoutes.unary[paths[Int(kind) % paths.count]]
  for object in JSONText.objects(in: Array(bytes.dropFirst())) { _ = try? route?.request(object) }
}

func fuzzPeerFrames(_ bytes: [UInt8]) {
  if let frame = try? PeerFrame(decoding: bytes) { _ = frame }
  let channel = EmbeddedChannel(handler: ByteToMessageHandler(PeerFrameDecoder()))
  _ = try? channel.writeInbound(ByteBuffer(bytes: bytes))
  _ = try? channel.finish(acceptAlreadyClosed: true)
}

func fuzzCommands(_ bytes: [UInt8]) {
  _ = Command.request(of: bytes)
  guard let command = try? Command(decoding: bytes) else { return }
  guard let again = try? Command(decoding: command.encoded()) else {
    fatalError("a command can't be read back")
  }
  precondition(again == command, "a command is read back as another")
}
