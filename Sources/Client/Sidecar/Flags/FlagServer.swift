package import ConfigSyncClient
import EtcdProtos
import GRPCServer
package import Identity
package import Logging
import RecordModel
import SwiftProtobuf

/// flagd's sync service, from which OpenFeature's providers get all flags and evaluate them in their own process.
package struct FlagServer: Sendable {
  private struct ListenFailure: Error, CustomStringConvertible { var description: String }

  private static let service = "/flagd.sync.v1.FlagSyncService/"

  private let flags: LiveConfiguration<FlagSet>
  private let logger: Logger

  /// - Parameter logger: reports selectors that match nothing, and reloads of the TLS files.
  package init(_ flags: LiveConfiguration<FlagSet>, logger: Logger) {
    self.flags = flags
    self.logger = logger
  }

  /// Serves and follows the flags until the task is cancelled or shut down gracefully.
  ///
  /// - Parameters:
  ///   - address: HOST:PORT.
  ///   - tls: the server's certificate; empty for clear text.
  ///   - listening: is called with the port.
  package func run(on address: String, tls: TLSSettings, listening: (Int) -> Void)
    async throws
  {
    var tls: TLSSettings = tls
    tls.applicationProtocols = ["h2"]
    let identity = tls.isEmpty ? nil : try TLSIdentity(tls)
    var (services, limits) = (GRPCServices(), GRPCLimits())
    limits.messageBytes = SidecarLimits.flagRequestBytes
    // The provider for Python pings every millisecond unless it is told otherwise.
    (limits.pingSeconds, limits.idlePingSeconds) = (0, 0)
    services.add(FlagServer.service + "SyncFlags", .streaming { await sync($0, $1, $2) })
    services.add(FlagServer.service + "FetchAllFlags", .unary { answer($0, $1, from: flags.value) })
    let addresses = [try ListenAddress(text: address, isSecure: identity != nil)]
    let listener: GRPCListener
    do {
      listener = try await GRPCListener(
        services: services, addresses: addresses, identity: identity, threads: 1, limits: limits)
    } catch {
      throw ListenFailure(
        description: "can't listen on \(address): \(ListenProblem.text(of: error))")
    }
    listening(listener.ports[0])
    async let _: Void? = identity?.keepReloading(logger: logger)
    var failure: (any Error)?
    do { try await flags.run() } catch { failure = error }
    try await listener.shutDown()
    if let failure { throw failure }
  }

  private func sync(
    _ call: GRPCCall, _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter
  ) async -> GRPCStatus {
    let request = await requests.first { _ in true } ?? []
    var sent: [UInt8] = []
    do {
      for await snapshot in flags.snapshots {
        let response = try answer(call, request, from: snapshot.value).get()
        if response != sent { try await writer.send(response) }
        sent = response
      }
      return GRPCStatus(.unavailable, "the server is shutting down")
    } catch {
      return error as? GRPCStatus ?? GRPCStatus(.cancelled)
    }
  }

  /// The messages of both methods have the same fields.
  private func answer(_ call: GRPCCall, _ bytes: [UInt8], from set: FlagSet) -> Result<
    [UInt8], GRPCStatus
  > {
    do {
      let request = try Flagd_Sync_V1_SyncFlagsRequest(serializedBytes: bytes)
      let selector: String = call.metadata["flagd-selector"] ?? request.selector
      guard let json: String = set.json(selector: selector) else {
        return .failure(
          FlagSet.hasUnknownKey(selector: selector)
            ? GRPCStatus(.invalidArgument, "a selector's key must be flagSetId or source")
            : GRPCStatus(.notFound, "the selector matches no flag file"))
      }
      if set.lacksSet(selector: selector) {
        logger.warning(
          "a provider's selector matches no flag", metadata: ["selector": "\(oneLine(selector))"])
      }
      return .success(
        try Flagd_Sync_V1_SyncFlagsResponse.with { $0.flagConfiguration = json }.serializedBytes())
    } catch {
      return .failure(GRPCStatus(.invalidArgument, "the request is malformed"))
    }
  }
}
