import GRPCServer
import NIOHTTP1
import Synchronization

/// A body that many responses share. It is compressed at most once.
final class SharedBody: Sendable {
  private let bytes: [UInt8]
  private let compressed = Mutex<[UInt8]?>(nil)

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  func response(with headers: HTTPHeaders, for caller: HTTPCaller) -> ConfigResource.Response {
    var response = ConfigResource.Response(status: .ok, headers: headers, body: bytes)
    guard caller.acceptsGzip, bytes.count >= RelayLimits.compressedBytes else { return response }
    let smaller: [UInt8]? = compressed.withLock { compressed in
      compressed = compressed ?? gzip(bytes)
      return compressed
    }
    guard let smaller else { return response }
    response.headers.add(name: "content-encoding", value: "gzip")
    response.body = smaller
    return response
  }
}
