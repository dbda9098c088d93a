import Identity
import NIOCore

/// The first handler of a connection. It tells HTTP/2 from HTTP/1.1 by the first bytes (RFC 9113,
/// section 3.4), and replaces itself with the handlers of that protocol.
final class ProtocolChoice: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  private static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)

  private let services: GRPCServices
  private let http: HTTPHandler?
  private let servesHTTPOverHTTP2: Bool
  private let webSocket: WebSocketService?
  private let limits: GRPCLimits
  private let budget: RequestBudget
  private let executor: EventLoopExecutor?
  /// The client's certificate, if it has shown one.
  private var peer: PeerCertificate?
  private var received = ByteBuffer()
  private var patience: Scheduled<Void>?

  init(
    services: GRPCServices, http: HTTPHandler?, webSocket: WebSocketService?, limits: GRPCLimits,
    budget: RequestBudget, executor: EventLoopExecutor?, servesHTTPOverHTTP2: Bool = false
  ) {
    self.servesHTTPOverHTTP2 = servesHTTPOverHTTP2
    self.webSocket = webSocket
    self.budget = budget
    self.services = services
    self.executor = executor
    self.http = http
    self.limits = limits
  }

  func handlerAdded(context: ChannelHandlerContext) {
    let channel = context.channel
    patience = context.eventLoop.scheduleTask(in: .seconds(limits.requestSeconds)) {
      channel.close(promise: nil)
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var bytes = unwrapInboundIn(data)
    received.writeBuffer(&bytes)
    let begin = received.readableBytesView.prefix(ProtocolChoice.preface.count)
    let isHTTP2 = begin.elementsEqual(ProtocolChoice.preface.prefix(begin.count))
    // The bytes match the HTTP/2 preface so far, but it is not complete yet.
    if isHTTP2, begin.count < ProtocolChoice.preface.count { return }
    patience?.cancel()
    do {
      if isHTTP2 {
        try context.pipeline.syncOperations.addHandler(
          GRPCConnection(
            services: services, limits: limits, budget: budget, executor: executor, peer: peer,
            http: servesHTTPOverHTTP2 ? http : nil))
      } else if let http {
        try HTTP1Connection.add(
          to: context, answering: http, webSocket, limits: limits, budget: budget, peer: peer)
      } else {
        return context.close(promise: nil)
      }
    } catch {
      return context.close(promise: nil)
    }
    context.fireChannelRead(NIOAny(received))
    context.fireChannelReadComplete()
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    // No request has arrived yet, so nothing is lost.
    if event is DrainEvent { context.close(promise: nil) }
    if let secured = event as? SecuredConnection { peer = secured.peer }
    context.fireUserInboundEventTriggered(event)
  }

  func channelInactive(context: ChannelHandlerContext) {
    patience?.cancel()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}
