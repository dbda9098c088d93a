import EtcdAPI
import GRPCServer
import Store
import Synchronization

/// The service etcdserverpb.Watch of a relay. It serves the timers of all streams, so that none needs a task for them.
final class RelayWatches: Sendable {
  private let relay: RelayParts
  private let sessions: Mutex<[ObjectIdentifier: WatchSession]> = Mutex([:])

  init(relay: RelayParts) { self.relay = relay }

  private var all: [WatchSession] { sessions.withLock { Array($0.values) } }

  func register(in services: inout GRPCServices) {
    services.add("/etcdserverpb.Watch/Watch", relay.streaming { try await self.serve($0, $1, $2) })
  }

  /// Ends the streams whose clients have sent `hasleader`.
  func endLedStreams() {
    for session in all where session.call.metadata["hasleader"] == "true" {
      session.end(with: relay.keeper.unreachable)
    }
  }

  func tellProgress() {
    for session in all { session.stream.tellProgress() }
  }

  /// Cancels the watches whose callers have lost their permission.
  func review() async {
    await all.forEach(atATime: RelayLimits.parallelChecks) { await $0.review() }
  }

  private func serve(
    _ call: GRPCCall, _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter
  )
    async throws
  {
    let credential: Credential = await relay.authority.pinned(Credential(of: call))
    let replica: Replica = try relay.keeper.current().replica(for: SecretsView(of: call))
    let session: WatchSession = WatchSession(
      of: call, credential: credential, on: replica, relay: relay)
    sessions.withLock { $0[ObjectIdentifier(session)] = session }
    defer {
      session.stream.close()
      sessions.withLock { $0[ObjectIdentifier(session)] = nil }
    }
    try relay.keeper.checkLeader(call)
    async let _: Void = session.take(requests)
    let sender: WatchSender = WatchSender { [keeper = relay.keeper] revision in
      keeper.header(revision: revision.map { Revision($0) }, of: replica)
    }
    // On the connection's event loop, a change reaches thousands of streams without a thread switch for each.
    try await withTaskExecutorPreference(writer.executor) {
      try await sender.deliver(
        from: session.stream, of: call, to: writer, through: RelayGate(session: session))
    }
    throw session.ending
  }
}
