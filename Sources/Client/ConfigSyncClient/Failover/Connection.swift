import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Identity
import NIOConcurrencyHelpers
import NIOCore
import Synchronization

typealias ConnectionTransport = HTTP2ClientTransport.Posix

/// A single TCP connection to one address of an endpoint.
///
/// It never reconnects. Once it has failed, the pool resolves the name again and opens another.
final class Connection: Sendable {
  /// An address of an endpoint. It identifies the member across connections.
  struct Target: Hashable, Sendable {
    /// Position of the endpoint in the client's list.
    var endpoint: Int
    var address: String
  }

  /// Time without received data after which the connection is probed by a ping, and the time that
  /// the other side has to answer. etcd's servers accept a ping every five seconds.
  private static let quietTime = Duration.seconds(10)
  private static let answerTime = Duration.seconds(120)

  /// Refused calls after which a relay replaces a connection. etcd resets the stream of each, and gRPC's library takes
  /// 200 resets within ten seconds for an attack.
  private static let refusalsPerConnection: Int = 150
  private static let refusalWindow: Duration = .seconds(10)

  private struct Use {
    var refusals: Int = 0
    var lastRefusal: ContinuousClock.Instant = .now
    var leaderless: ClosedRange<ContinuousClock.Instant>?
    var isRetained: Bool = false
    var isClosing: Bool = false
  }

  /// The endpoint as the caller wrote it.
  let endpoint: String
  let target: Target
  let socket: SocketState
  let recipient: TokenRecipient
  let client: GRPCClient<ConnectionTransport>
  let silence = NIOLockedValueBox(SilenceWatch())
  private let login: Login
  private let use: Mutex<Use> = Mutex(Use())
  private let lastConfirmation: Mutex<ContinuousClock.Instant?> = Mutex(nil)

  /// Starts to connect.
  init(to url: EndpointURL, target: Target, identity: TLSIdentity?, login: Login) throws {
    let socket: SocketState = SocketState()
    let address: any ResolvableTarget =
      target.address.contains(":")
      ? ResolvableTargets.IPv6(addresses: [.init(host: target.address, port: url.port)])
      : ResolvableTargets.IPv4(addresses: [.init(host: target.address, port: url.port)])
    let transport: ConnectionTransport = try ConnectionTransport(
      target: address, transportSecurity: url.isSecure ? .customSecure : .plaintext,
      config: .defaults { config in
        config.http2.authority = url.authority
        config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture {
            try socket.attach(to: channel)
            guard url.isSecure, let identity else { return }
            // The certificate is verified against the endpoint's name, not the resolved address.
            try identity.secure(
              connecting: channel, to: url.host,
              lost: { socket.noteTLSFailure($0, ownExpiry: identity.expiry) }
            ).whenFailure { socket.noteTLSFailure($0, ownExpiry: identity.expiry) }
          }.flatMap { channel.probeWhenQuiet() }
        }
        // The answer to a ping queues behind all data that is in flight, which may take long.
        config.connection.keepalive = .init(
          time: Connection.quietTime, timeout: Connection.answerTime, allowWithoutCalls: false)
      })
    let recipient: TokenRecipient = TokenRecipient(isSecure: url.isSecure, address: target.address)
    let client: GRPCClient<ConnectionTransport> = GRPCClient(
      transport: transport, interceptors: [CallInterceptor(login: login, recipient: recipient)])
    self.endpoint = url.text
    self.target = target
    self.socket = socket
    self.recipient = recipient
    self.client = client
    self.login = login
    socket.onRetirement { client.beginGracefulShutdown() }
    // The task is unstructured so that closing a client never waits for a silent peer. It ends
    // with the socket.
    Task.detached { [silence] in
      await withDiscardingTaskGroup { group in
        // The calls on this connection report its errors.
        group.addTask { try? await client.runConnections() }
        group.addTask {
          await every(SilenceWatch.tick) {
            if silence.withLockedValue({ $0.isDead(havingReceived: socket.receivedBytes) }) {
              socket.close()
            }
          }
        }
        await socket.waitUntilClosed()
        client.beginGracefulShutdown()
        group.cancelAll()
      }
    }
  }

  /// The time at which the member last proved that it has quorum; nil if it never has.
  var confirmedAt: ContinuousClock.Instant? {
    get { lastConfirmation.withLock { $0 } }
    set { lastConfirmation.withLock { $0 = newValue } }
  }

  /// Keeps the connection open beyond the end of its client, until `release`.
  func retain() { use.withLock { $0.isRetained = true } }

  func release() {
    let isClosing: Bool = use.withLock { use in
      use.isRetained = false
      return use.isClosing
    }
    if isClosing { socket.close() }
  }

  /// Closes the connection, or if it is retained, once it is released.
  func close() {
    let isRetained: Bool = use.withLock { use in
      use.isClosing = true
      return use.isRetained
    }
    if !isRetained { socket.close() }
  }

  /// Makes a call without the client, and again after a new login if the token has expired.
  func loggedIn(_ call: () async throws -> Void) async throws {
    do {
      try await call()
    } catch  where login.discardToken(after: ClientError(error, on: self)) {
      try await login.ensure(on: self)
      try await call()
    }
  }

  /// Notes that the server has no leader, and returns true if that has lasted for too long.
  func noteLeaderless() -> Bool {
    use.withLock { use in
      let now: ContinuousClock.Instant = .now
      let start =
        use.leaderless.flatMap {
          now - $0.upperBound < FailoverLimits.leaderlessTime ? $0.lowerBound : nil
        } ?? now
      use.leaderless = start...now
      return now - start >= FailoverLimits.leaderlessTime
    }
  }

  func noteRefusal() {
    let refusals: Int = use.withLock { use in
      let isRecent: Bool = exchange(&use.lastRefusal, with: .now) + Connection.refusalWindow > .now
      use.refusals = isRecent ? use.refusals + 1 : 1
      return use.refusals
    }
    if refusals == Connection.refusalsPerConnection { drain() }
  }

  /// Accepts no further calls, and closes once the calls in flight have ended.
  func drain() {
    guard socket.receivedBytes > 0 else { return socket.close() }
    socket.markUnusable()
    client.beginGracefulShutdown()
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
