import Foundation
import NIOCore
import NIOHTTP1

/// Collects one response into a promise.
final class ResponseReader: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let promise: EventLoopPromise<OutboundResponse>
  private let maxBytes: Int
  private let needsOnlyStatus: Bool
  private var response: OutboundResponse = OutboundResponse(status: 0)

  init(promise: EventLoopPromise<OutboundResponse>, maxBytes: Int, needsOnlyStatus: Bool) {
    self.promise = promise
    self.maxBytes = maxBytes
    self.needsOnlyStatus = needsOnlyStatus
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch Self.unwrapInboundIn(data) {
    case .head(let head):
      response = OutboundResponse(
        status: Int(head.status.code), headers: head.headers.map { ($0.name, $0.value) })
      if needsOnlyStatus, (200..<300).contains(response.status) { promise.succeed(response) }
    case .body(let part) where response.body.count + part.readableBytes <= maxBytes:
      response.body.append(contentsOf: part.readableBytesView)
    case .body where needsOnlyStatus:
      promise.succeed(OutboundResponse(status: response.status, headers: response.headers))
    case .body:
      promise.fail(OutboundFailure(.response, "the response is larger than \(maxBytes) bytes"))
    case .end:
      promise.succeed(response)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // Other errors close the connection, which may still complete a response that has no length.
    if let error = error as? HTTPParserError, error != .invalidEOFState {
      promise.fail(OutboundFailure(.response, "the response is not valid HTTP/1.1"))
    }
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    promise.fail(Self.closedEarly)
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    promise.fail(Self.closedEarly)
  }

  private static let closedEarly: OutboundFailure = OutboundFailure(
    .response, "the connection closed before the response was complete")
}
