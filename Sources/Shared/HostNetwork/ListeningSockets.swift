import Glibc
package import NIOCore
package import NIOPosix

/// A TCP address to listen on, with the bootstrap that sets up its connections.
package struct ListenRequest {
  let host: String
  let port: Int
  let makeBootstrap: () -> ServerBootstrap

  package init(host: String, port: Int, makeBootstrap: @escaping () -> ServerBootstrap) {
    self.host = host
    self.port = port
    self.makeBootstrap = makeBootstrap
  }

  var isIPv6: Bool { host.contains(":") }

  /// The wildcard address of the other family; nil unless `host` is a wildcard.
  var otherWildcard: String? { ["0.0.0.0": "::", "::": "0.0.0.0"][host] }
}

/// The listening sockets of a server.
///
/// As in Go, and so in etcd, `0.0.0.0` and `::` each mean all addresses of both families. Each family
/// gets its own socket, so an IPv4 client never appears as `::ffff:…` in certificate checks or logs.
package struct ListeningSockets: Sendable {
  /// Attempts to find a port that is free in both families, if the request is for port 0.
  private static let freePortAttempts: Int = 8

  package private(set) var channels: [any Channel] = []
  /// The bound port of each request, in order.
  package private(set) var ports: [Int] = []

  /// Binds all addresses or none.
  ///
  /// - Throws: the operating system's error.
  package init(binding requests: [ListenRequest]) async throws {
    do {
      for request in requests {
        // An address of the other family that is listed on the same port takes precedence.
        let isOtherListed: Bool =
          request.port != 0
          && requests.contains { $0.port == request.port && $0.isIPv6 != request.isIPv6 }
        try await bind(request, alsoTo: isOtherListed ? nil : request.otherWildcard)
      }
    } catch {
      for channel in channels { try? await channel.close().get() }
      throw error
    }
  }

  private mutating func bind(_ request: ListenRequest, alsoTo otherHost: String?) async throws {
    var attemptsLeft: Int = request.port == 0 ? Self.freePortAttempts : 1
    while true {
      let first: any Channel = try await Self.open(request, host: request.host, port: request.port)
      let port: Int = first.localAddress?.port ?? request.port
      do {
        if let otherHost {
          channels.append(try await Self.open(request, host: otherHost, port: port))
        }
      } catch let error as IOError where [EAFNOSUPPORT, EADDRNOTAVAIL].contains(error.errnoCode) {
        // The machine doesn't have this address family.
      } catch {
        try? await first.close().get()
        attemptsLeft -= 1
        if attemptsLeft == 0 { throw error }
        continue
      }
      channels.append(first)
      ports.append(port)
      return
    }
  }

  private static func open(
    _ request: ListenRequest, host: String, port: Int
  ) async throws -> any Channel {
    var bootstrap: ServerBootstrap = request.makeBootstrap()
    guard request.otherWildcard != nil else {
      return try await bootstrap.bind(host: host, port: port).get()
    }
    if host == "::" {
      let onlyIPv6 = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
      bootstrap = bootstrap.serverChannelOption(onlyIPv6, value: 1)
    }
    return try await bootstrap.bind(to: SocketAddress(ipAddress: host, port: port)).get()
  }
}
