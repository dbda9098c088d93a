import Foundation
import HostNetwork
import Identity
import NIOCore
import NIOPosix

/// Address where a member accepts connections of other members: `http://HOST:PORT`, or `https` with TLS.
package struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
  package var host: String
  package var port: Int
  package var isSecure: Bool

  package init(host: String, port: Int, isSecure: Bool = false) {
    self.host = host
    self.port = port
    self.isSecure = isSecure
  }

  /// Parses `http://HOST:PORT` or `https://HOST:PORT`; nil if `url` has another form.
  package init?(url: String) {
    guard let scheme = ["http://", "https://"].first(where: url.hasPrefix) else { return nil }
    let rest = url.dropFirst(scheme.count).split(separator: "/", maxSplits: 1)[...]
    guard let authority = rest.first, let colon = authority.lastIndex(of: ":"),
      let port = Int(authority[authority.index(after: colon)...]), (0...65535).contains(port)
    else { return nil }
    var host = String(authority[..<colon])
    if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
    guard !host.isEmpty else { return nil }
    self.init(host: host, port: port, isSecure: scheme == "https://")
  }

  /// True if only this machine reaches the address.
  package var isLoopback: Bool { Loopback.contains(host) }

  static let userTimeout = NIOBSDSocket.Option(rawValue: TCP_USER_TIMEOUT)

  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Connects, and secures the connection if the address asks for it.
  ///
  /// - Parameters:
  ///   - identity: this member's certificate and whom it trusts; nil if it has none.
  ///   - silentSeconds: time after which the connection ends with an error if the other side has
  ///     acknowledged, or accepted, none of the data sent (TCP_USER_TIMEOUT, RFC 5482).
  ///   - refused: gets the reason if the other side refuses this member's certificate.
  func connect(
    group: any EventLoopGroup, as identity: TLSIdentity?, silentSeconds: Int? = nil,
    refused: @escaping @Sendable (TLSFailure) -> Void = { _ in },
    initializer: @escaping @Sendable (any Channel) -> EventLoopFuture<Void>
  ) -> EventLoopFuture<any Channel> {
    let secured = isSecure ? group.next().makePromise(of: Void.self) : nil
    let host = host
    var bootstrap = ClientBootstrap(group: group)
      .connectTimeout(.seconds(2))
      .channelInitializer { channel in
        guard secured != nil else { return initializer(channel) }
        return channel.eventLoop.makeCompletedFuture {
          guard let identity else { throw TLSFailure.noCertificate }
          try identity.secure(connecting: channel, to: host, lost: refused).cascade(to: secured)
        }.flatMap { initializer(channel) }
      }
    if let silentSeconds {
      bootstrap = bootstrap.channelOption(
        .tcpOption(PeerAddress.userTimeout), value: 1_000 * silentSeconds)
    }
    let connected = bootstrap.connect(host: host, port: port)
    guard let secured else { return connected }
    connected.whenFailure { secured.fail($0) }
    return connected.flatMap { channel in secured.futureResult.map { channel } }
  }
}
