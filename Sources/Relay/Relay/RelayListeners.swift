import ConfigSyncClient
import Foundation
import GRPCServer
import Gateway
import HostSystem
import Identity
import Synchronization

/// The listeners of a relay: for the etcd API, for `/config/v1` and Consul's API, and for health and metrics.
final class RelayListeners: Sendable {
  let identity: TLSIdentity?
  private let settings: RelaySettings
  private let clients: [ListenURL]
  private let http: [ListenURL]
  private let metrics: [ListenURL]
  private let limit: Int
  private let open: Mutex<[GRPCListener]> = Mutex([])
  private let bound: Mutex<RelayServer.Ports> = Mutex(RelayServer.Ports())

  /// Checks the settings without binding anything.
  init(_ settings: RelaySettings) throws {
    self.settings = settings
    clients = try settings.clientURLs.map(ListenURL.init)
    http = try settings.httpURLs.map(ListenURL.init)
    metrics = try settings.metricsURLs.map(ListenURL.init)
    guard !settings.trustsLocalCallers || (clients + http).allSatisfy(\.isLocal) else {
      throw RelayError(
        "--trust-local gives every caller the relay's permissions, so the relay must listen on a "
          + "loopback address or a Unix socket")
    }
    let isSecure: Bool = (clients + http + metrics).contains { $0.address?.isSecure == true }
    guard isSecure == !settings.listenerTLS.isEmpty,
      !isSecure || !settings.listenerTLS.certificateFile.isEmpty
    else {
      throw RelayError(
        "an https listen URL needs --cert-file and --key-file, and those and --trusted-ca-file need such a URL"
      )
    }
    if !settings.isInsecure,
      let exposed: ListenAddress = (clients + http).compactMap(\.address).first(where: {
        !$0.isLoopback && (!$0.isSecure || settings.listenerTLS.authorityFile.isEmpty)
      })
    {
      throw RelayError(
        "other hosts can reach \(exposed.host):\(exposed.port), so the relay needs "
          + (exposed.isSecure ? "" : "an https URL there, with --cert-file, --key-file and ")
          + "--trusted-ca-file. To run without that, add --insecure or set CONFIGSYNC_INSECURE=true"
      )
    }
    var tls: TLSSettings = settings.listenerTLS
    tls.applicationProtocols = ["h2", "http/1.1"]
    identity = isSecure ? try TLSIdentity(tls) : nil
    limit = max(
      1, min(settings.maxConnections, DescriptorLimit.forClients(of: DescriptorLimit.raise())))
  }

  var ports: RelayServer.Ports { bound.withLock { $0 } }

  func start(serving relay: RunningRelay) async throws {
    let pages: RelayPages = RelayPages(running: relay) { [self] in
      (open.withLock { $0.map(\.connectionCount).max() ?? 0 }, limit)
    }
    let services: GRPCServices = relay.services { [self] in advertisedURLs }
    let gateway: HTTPGateway = HTTPGateway(services: services) { try await pages.answer($0, $1) }
    let clientPorts: [Int] = try await listen(on: clients, relay: relay, services: services) {
      await gateway.answer($0, $1)
    }
    bound.withLock { $0.clients = clientPorts }
    let httpPorts: [Int] = try await listen(on: http, relay: relay) { request, writer in
      // After an error the response is incomplete, and the server closes the connection.
      if request.path.hasPrefix(ConfigRequest.root) {
        try? await relay.resource.answer(request, writer)
      } else if request.path.hasPrefix("/v1/") {
        try? await ConsulResource(shared: relay.resource).answer(request, writer)
      } else {
        try? await pages.answer(request, writer)
      }
    }
    bound.withLock { $0.http = httpPorts }
    let metricsPorts: [Int] = try await listen(on: metrics, relay: relay, isPublic: true) {
      try? await pages.answer($0, $1)
    }
    bound.withLock { $0.metrics = metricsPorts }
  }

  func shutDown() async {
    await open.withLock { exchange(&$0, with: []) }.forEach(atATime: .max) { listener in
      // The process is about to end anyway.
      try? await listener.shutDown()
    }
  }

  private var advertisedURLs: [String] {
    guard settings.advertisedURLs.isEmpty else { return settings.advertisedURLs }
    return zip(clients.compactMap(\.address), ports.clients).map { address, port in
      let host: String =
        ["0.0.0.0", "::"].contains(address.host) ? ConsumerSettings.host : address.host
      return
        "\(address.isSecure ? "https" : "http")://\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
  }

  /// - Parameter isPublic: true if the listener serves no keys.
  private func listen(
    on urls: [ListenURL], relay: RunningRelay, services: GRPCServices = GRPCServices(),
    isPublic: Bool = false, _ handler: @escaping HTTPHandler
  ) async throws -> [Int] {
    guard !urls.isEmpty else { return [] }
    var limits: GRPCLimits = GRPCLimits()
    limits.connections = limit
    limits.stallSeconds = RelayLimits.stallSeconds
    do {
      let listener: GRPCListener = try await GRPCListener(
        services: services, http: handler, pages: settings.pages,
        addresses: urls.compactMap(\.address),
        sockets: urls.compactMap(\.socket), identity: identity,
        threads: isPublic ? 1 : RelayLimits.threads,
        limits: limits, servesHTTPOverHTTP2: true
      ) { relay.parts.clientLog.refuse(at: .connections) }
      open.withLock { $0.append(listener) }
      return listener.ports
    } catch {
      let places: [String] = urls.map {
        $0.address.map { "\($0.host):\($0.port)" } ?? $0.socket ?? ""
      }
      throw RelayError(
        "can't listen on \(places.joined(separator: ", ")): \(ListenProblem.text(of: error))")
    }
  }
}
