import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Identity
import NIOCore
import Synchronization

typealias ConnectionTransport = HTTP2ClientTransport.Posix

/// An endpoint and the connection to it.
final class Connection: Sendable {
  /// Time without received data after which the connection is probed by a ping, and the time that
  /// the other side has to answer. etcd's servers accept a ping every five seconds.
  private static let quietTime = Duration.seconds(30)
  private static let answerTime = Duration.seconds(120)

  let endpoint: String
  let fault: FaultBox
  let client: GRPCClient<ConnectionTransport>

  init(_ endpoint: String, as identity: TLSIdentity?, login: Login) throws {
    var address = endpoint
    let isSecure = address.hasPrefix("https://")
    if isSecure || address.hasPrefix("http://") {
      address = String(address.dropFirst(isSecure ? 8 : 7))
    }
    if address.hasSuffix("/") { address = String(address.dropLast()) }
    guard !address.contains("@") else {
      throw ClientError(.unreachable, "an endpoint names no user: who asks is said beside it")
    }
    guard !address.contains("://"), let colon = address.lastIndex(of: ":"),
      let port = Int(address[address.index(after: colon)...]), (1...65535).contains(port)
    else {
      throw ClientError(
        .unreachable, "'\(endpoint)' is not of the form http://HOST:PORT or https://HOST:PORT")
    }
    self.endpoint = endpoint
    var host = String(address[..<colon])
    if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
    let (name, fault) = (host, FaultBox())
    self.fault = fault
    let transport = try HTTP2ClientTransport.Posix(
      target: .dns(host: host, port: port),
      transportSecurity: isSecure ? .customSecure : .plaintext,
      config: .defaults { config in
        config.backoff.initial = .milliseconds(100)
        config.backoff.max = .seconds(2)
        // A watch sends nothing, so without probes it would never notice that the other side is
        // gone or no longer answers. The answer to a ping queues behind all data that is under way,
        // which may take long.
        config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture {
            guard isSecure, let identity else { return }
            try identity.secure(
              connecting: channel, to: name,
              lost: { fault.note(.failure($0), endOfOwn: identity.expiry) }
            ).whenComplete { fault.note($0, endOfOwn: identity.expiry) }
          }.flatMap { channel.probeWhenQuiet() }
        }
        config.connection.keepalive = .init(
          time: Connection.quietTime, timeout: Connection.answerTime, allowWithoutCalls: false)
      })
    client = GRPCClient(transport: transport, interceptors: [CallInterceptor(login: login)])
  }
}

/// The reason why the last attempt at a secure connection has failed; nil after a success.
final class FaultBox: Sendable {
  private let reason = Mutex<String?>(nil)

  var last: String? { reason.withLock { $0 } }

  /// - Parameter end: the end of this client's certificate.
  func note(_ result: Result<Void, any Error>, endOfOwn end: Date?) {
    reason.withLock { reason in
      guard case .failure(let error) = result else {
        reason = nil
        return
      }
      reason = "\(error)"
      if let end, end < Date() {
        reason = "this client's certificate has ended on \(end.formatted(.iso8601))"
      }
    }
  }
}

extension Channel {
  /// Seconds of silence until the first probe, seconds between further probes, and seconds without
  /// an acknowledgement after which the connection is closed (tcp(7)).
  private static var probeSeconds: (first: Int, further: Int, silent: Int) { (10, 3, 15) }

  /// Lets the operating system detect that the other side, or the route to it, is gone.
  fileprivate func probeWhenQuiet() -> EventLoopFuture<Void> {
    let seconds = Self.probeSeconds
    let options: [(CInt, Int)] = [
      (TCP_KEEPIDLE, seconds.first), (TCP_KEEPINTVL, seconds.further),
      (TCP_USER_TIMEOUT, 1_000 * seconds.silent),
    ]
    return .andAllSucceed(
      [setOption(.socketOption(.so_keepalive), value: 1)]
        + options.map { name, value in
          setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
        }, on: eventLoop)
  }
}
