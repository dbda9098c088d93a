import HostNetwork
import NIOCore
import NIOPosix
import TestSupport
import Testing

struct ListeningSocketsTests {
  private static let group: MultiThreadedEventLoopGroup = .singleton
  /// Some containers have no IPv6. A wildcard must work there, too.
  private static var loopbacks: [String] {
    get async {
      let probe = try? await ServerBootstrap(group: group).bind(host: "::1", port: 0).get()
      try? await probe?.close().get()
      return probe == nil ? ["127.0.0.1"] : ["127.0.0.1", "::1"]
    }
  }

  @Test(arguments: [["0.0.0.0"], ["::"], ["0.0.0.0", "::"], ["0.0.0.0", "::1"]])
  func aWildcardAcceptsBothFamiliesUnderTheirOwnAddresses(hosts: [String]) async throws {
    let loopbacks: [String] = await Self.loopbacks
    let hosts: [String] = loopbacks.count == 1 ? ["0.0.0.0"] : hosts
    let port: Int = hosts.count == 1 ? 0 : try freePorts(1)[0]
    let (clients, sink) = AsyncStream.makeStream(of: String?.self)
    let sockets = try await ListeningSockets(
      binding: hosts.map { host in
        ListenRequest(host: host, port: port) {
          ServerBootstrap(group: Self.group).childChannelInitializer { channel in
            sink.yield(channel.remoteAddress?.ipAddress)
            return channel.close()
          }
        }
      })
    #expect(sockets.ports.count == hosts.count)
    var accepted = clients.makeAsyncIterator()
    for address in loopbacks {
      let client: any Channel = try await ClientBootstrap(group: Self.group)
        .connect(host: address, port: sockets.ports[0]).get()
      #expect(await accepted.next() == address)
      try? await client.close().get()
    }
    for channel in sockets.channels { try await channel.close().get() }
  }

  @Test func aPortThatIsTakenInEitherFamilyFails() async throws {
    for address in await Self.loopbacks {
      let taken: any Channel = try await ServerBootstrap(group: Self.group)
        .bind(host: address, port: 0).get()
      let port: Int = try #require(taken.localAddress?.port)
      await #expect(throws: IOError.self) {
        try await ListeningSockets(
          binding: [
            ListenRequest(host: "0.0.0.0", port: port) { ServerBootstrap(group: Self.group) }
          ])
      }
      try await taken.close().get()
    }
  }
}
