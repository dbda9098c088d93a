import Cluster
import Encryption
package import EtcdAPI
import GRPCServer
import Gateway
import HostSystem
import Identity
package import Logging
import PeerTransport
import ServiceLifecycle
import Store
import Synchronization

/// A cluster member with its listeners.
package struct ConfigSyncServer: Sendable {
  package typealias PrefixReader =
    @Sendable (RunningMember) async throws -> SourcePrefixes
  package typealias PeerReader = @Sendable (RunningMember) async -> [PeerStatus]

  private let sourcePrefixes: PrefixReader
  private let peers: PeerReader
  private let options: ServerOptions
  private let logger: Logger
  private let failStop: @Sendable (any Error) -> Void
  private let started: @Sendable ([Int]) -> Void
  private let ready: @Sendable () -> Void
  private let moreMetrics: @Sendable (RunningMember) async -> String

  /// - Parameters:
  ///   - failStop: ends the process when the member's disk fails.
  ///   - started: gets the client ports once they are bound.
  ///   - ready: is called once a majority answers this member.
  ///   - moreMetrics: returns further text for `/metrics`.
  ///   - sourcePrefixes: interprets the reconcilers' records for `ServiceOptions.sourcePrefixes`.
  ///   - peers: asks the members for `ServiceOptions.peers`.
  package init(
    _ options: ServerOptions, logger: Logger, failStop: @escaping @Sendable (any Error) -> Void,
    started: @escaping @Sendable ([Int]) -> Void = { _ in },
    ready: @escaping @Sendable () -> Void = {},
    moreMetrics: @escaping @Sendable (RunningMember) async -> String = { _ in "" },
    sourcePrefixes: @escaping PrefixReader = { _ in SourcePrefixes() },
    peers: @escaping PeerReader = { _ in [] }
  ) {
    self.peers = peers
    self.sourcePrefixes = sourcePrefixes
    self.moreMetrics = moreMetrics
    self.options = options
    self.logger = logger
    self.failStop = failStop
    self.started = started
    self.ready = ready
  }

  /// Runs the member until it is cancelled, shut down or removed from its cluster.
  ///
  /// - Parameter beside: work that begins once the member listens, and is cancelled when it stops.
  /// - Throws: `OptionsError` if a setting is wrong or a port can't be bound; `RemovedError` if the
  ///   member was removed from its cluster; another error if the data directory can't be used.
  package func run(beside: @escaping @Sendable (RunningMember) async -> Void = { _ in })
    async throws
  {
    try options.checkExposure()
    try options.checkIsNotOfEtcd()
    try options.checkDataDirectoryAccess()
    try ForcedCluster(options: options, logger: logger).prepare()
    let identities = try MemberIdentities(options, logger: logger)
    guard let joiner = AutoJoin(options, identity: identities.peers, logger: logger) else {
      let configuration = try await options.clusterConfiguration(as: identities.peers)
      return try await serve(configuration, as: identities, joiner: nil, beside: beside)
    }
    let configuration: ClusterConfiguration
    do {
      configuration = try await cancelWhenGracefulShutdown { try await joiner.configuration() }
    } catch is CancellationError {
      return
    }
    try await serve(configuration, as: identities, joiner: joiner, beside: beside)
  }

  private func serve(
    _ configuration: ClusterConfiguration, as identities: MemberIdentities, joiner: AutoJoin?,
    beside: @escaping @Sendable (RunningMember) async -> Void
  ) async throws {
    let current = CurrentMember()
    defer { current.value.withLock { $0 = nil } }
    var serviceOptions: ServiceOptions = try serviceOptions(of: current, as: identities)
    // A wrong address ends the start before the data directory is touched.
    _ = try (options.clientAddresses, options.metricsAddresses)
    let peerAddresses = try options.peerAddresses
    let (removal, signal) = AsyncStream.makeStream(of: Void.self)
    let member = try openMember(configuration) { signal.finish() }
    let keeper = try KeyringKeeper(of: member, options, logger: logger)
    serviceOptions.keeper = keeper

    serviceOptions.audit = try openAuditLog()
    defer { serviceOptions.audit?.flush() }
    let issuers = try await TrustedIssuers(
      options.issuers, directory: configuration.dataDirectory, logger: logger)
    (serviceOptions.issuers, serviceOptions.logger) = (issuers, logger)
    let (services, logins) = try await clientServices(of: member, options: serviceOptions)
    if try member.isRemoved() { throw RemovedError(directory: configuration.dataDirectory) }
    let transport = try await listening(on: ConfigSyncServer.text(of: peerAddresses)) {
      try await TCPTransport(
        configuration, listeningOn: peerAddresses, as: identities.peers, delegate: member,
        logger: logger)
    }
    let running: RunningMember = RunningMember(
      member: member, logins: logins,
      alarms: StatusAlarms(of: member, keeper: keeper, options: serviceOptions),
      identity: identities.peers, keeper: keeper, transport: transport)
    current.value.withLock { $0 = running }
    let gateway: HTTPGateway = gateway(of: running, services: services, identities: identities)
    let (listener, watched): (GRPCListener, GRPCListener?)
    do {
      (listener, watched) = try await listen(services, gateway, as: identities.clients)
    } catch {
      try await transport.shutDown()
      throw error
    }
    tellStart(configuration, listener.ports)
    let pause = configuration.electionTimeout
    let sideTasks: [Task<Void, Never>] = [
      announce(member), Task { await identities.keepFresh(logger: logger) },
      Task { await keeper.run() }, Task { await issuers.run() },
      Task { await beside(running) }, Task { await joiner?.accompany(member) { signal.finish() } },
    ]
    let wasRemoved = await ConfigSyncServer.runUntilStopped(member, behind: listener) {
      await ConfigSyncServer.run(member, over: transport, until: removal, andFor: pause)
    }
    // These tasks hold the member, and so the lock of its directory.
    await ConfigSyncServer.end(sideTasks)
    try await listener.shutDown()
    try await watched?.shutDown()
    try await transport.shutDown()
    if wasRemoved { throw exclusion(of: member) }
  }

  /// The console's logins don't pass the gate, since its listener has rules of its own.
  private func clientServices(of member: ClusterMember, options given: ServiceOptions) async throws
    -> (services: GRPCServices, logins: MemberLogins)
  {
    let (services, logins) = try await etcdServices(for: member, options: given)
    guard options.clientTLS.invitesCertificate else { return (services, logins) }
    return (services.guarded(by: MemberGate(beside: logins)), logins)
  }

  private func gateway(
    of running: RunningMember, services: GRPCServices, identities: MemberIdentities
  ) -> HTTPGateway {
    HTTPGateway(
      services: services, probe: MemberProbe(running.member),
      guardsMetrics: options.clientTLS.invitesCertificate
    ) { [moreMetrics] in
      await PeerMetrics.text(running.transport.figures, own: running.member.configuration.id)
        + identities.metricsText + running.keeper.metricsText + running.logins.metricsText
        + moreMetrics(running)
    }
  }

  /// Returns the reason why the other members don't accept this one.
  private func exclusion(of member: ClusterMember) -> any Error {
    if member.isPending, options.autoJoin != nil {
      return OptionsError(
        "the cluster is already running, and this member needs a new ID. Restart the member: it "
          + "then joins automatically")
    }
    if let refusal = member.refusal { return refusal }
    guard member.isPending else {
      return RemovedError(directory: member.configuration.dataDirectory)
    }
    return OptionsError(
      "the cluster has removed this member's previous id. After 'configsync member recover' or "
        + "'member add', start the member again: it then joins under its new id")
  }

  private static func end(_ tasks: [Task<Void, Never>]) async {
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
  }

  private func openMember(
    _ configuration: ClusterConfiguration, removed: @escaping @Sendable () -> Void
  ) throws -> ClusterMember {
    var environment = ClusterEnvironment.eventLoops()
    environment.releaseMemory = AllocatorSettings.releaseFree
    let explained: @Sendable (any Error) -> any Error = {
      CorruptDatabase($0, of: configuration.name, in: configuration.dataDirectory) ?? $0
    }
    do {
      let member = try ClusterMember(
        configuration, environment: environment, logger: logger,
        failStop: { [failStop] in failStop(explained($0)) }, removed: removed)
      try FirstSyncMarker(member: member).restore()
      return member
    } catch {
      throw explained(error)
    }
  }

  /// The running member, which its services refer to although they exist first.
  private final class CurrentMember: Sendable {
    let value = Mutex<RunningMember?>(nil)
  }

  private func serviceOptions(of current: CurrentMember, as identities: MemberIdentities) throws
    -> ServiceOptions
  {
    var result: ServiceOptions = try options.serviceOptions
    result.expiringCertificates = { identities.expiring }
    result.revocations = { identities.clients?.sharedRevocations ?? [] }
    @Sendable func running() throws -> RunningMember {
      guard let member: RunningMember = current.value.withLock({ $0 }) else {
        throw GRPCStatus.serverStopped
      }
      return member
    }
    result.sourcePrefixes = { [sourcePrefixes] in try await sourcePrefixes(running()) }
    result.peers = { [peers] in try await peers(running()) }
    return result
  }

  private func openAuditLog() throws -> AuditLog? {
    if options.auditLog == "none" { return nil }
    let path = options.auditLog.isEmpty ? options.dataDirectory + "/audit.jsonl" : options.auditLog
    do {
      return try AuditLog(path) { [logger] error in
        logger.error("the audit log can't be written", metadata: ["error": "\(error)"])
      }
    } catch {
      throw OptionsError("--audit-log: \(error)")
    }
  }

  private func tellStart(_ configuration: ClusterConfiguration, _ ports: [Int]) {
    logger.info(
      "member started",
      metadata: [
        "name": "\(options.name)", "member": "\(configuration.id)",
        "cluster": "\(String(configuration.clusterID, radix: 16))", "clients": "\(ports)",
      ])
    started(ports)
  }

  /// Calls `ready` once a majority answers. Ends with the member, since its reads fail then.
  private func announce(_ member: ClusterMember) -> Task<Void, Never> {
    Task { [ready] in
      while !Task.isCancelled {
        do {
          try await member.readBarrier()
          FirstSyncMarker(member: member).clear()
          return ready()
        } catch ClusterError.stopped {
          return
        } catch {
          // There is no majority yet. The read has waited for one, so the next read needs no pause.
        }
      }
    }
  }

  /// Runs until `body` ends or the service is asked to stop.
  ///
  /// If it is asked to stop, pending requests are answered and another member takes over as leader
  /// first.
  ///
  /// - Returns: the result of `body`: true if the member was removed.
  private static func runUntilStopped(
    _ member: ClusterMember, behind listener: GRPCListener,
    _ body: @escaping @Sendable () async -> Bool
  ) async -> Bool {
    await withTaskGroup(of: Bool?.self) { group in
      group.addTask { await body() }
      group.addTask {
        // The wait fails if `body` has ended first.
        do { try await gracefulShutdown() } catch { return nil }
        await listener.drain()
        await member.handOverLeadership()
        return nil
      }
      let first = await group.next() ?? nil
      group.cancelAll()
      if let first { return first }
      for await result in group { if let result { return result } }
      return false
    }
  }

  /// Runs the member until it is cancelled or removed.
  ///
  /// After a removal the member runs for `pause` longer, so that the client that asked for the
  /// removal and the other members hear of it.
  ///
  /// - Returns: true if the member was removed.
  private static func run(
    _ member: ClusterMember, over transport: TCPTransport, until removal: AsyncStream<Void>,
    andFor pause: Duration
  ) async -> Bool {
    await withTaskGroup(of: Bool.self) { group in
      group.addTask {
        await member.run(transport: transport)
        return false
      }
      group.addTask {
        for await _ in removal {}
        do { try await Task.sleep(for: pause) } catch { return false }
        return true
      }
      let wasRemoved = await group.next() ?? false
      group.cancelAll()
      return wasRemoved
    }
  }

  /// Returns the listener for clients, and the one for probes and metrics if the options name one.
  private func listen(
    _ services: GRPCServices, _ gateway: HTTPGateway, as identity: TLSIdentity?
  ) async throws -> (GRPCListener, GRPCListener?) {
    let probes = try options.metricsAddresses
    let watched =
      probes.isEmpty
      ? nil
      : try await listen(at: probes, GRPCServices(), gateway.answerProbes, as: identity, threads: 1)
    do {
      let listener = try await listen(
        at: options.clientAddresses, and: options.clientSockets, services, gateway.answer,
        gateway.webSockets, as: identity, threads: options.clientThreads,
        connections: options.maxClientConnections)
      return (listener, watched)
    } catch {
      try await watched?.shutDown()
      throw error
    }
  }

  private func listen(
    at addresses: [PeerAddress], and sockets: [String] = [], _ services: GRPCServices,
    _ http: @escaping HTTPHandler,
    _ webSocket: WebSocketService? = nil, as identity: TLSIdentity?, threads: Int,
    connections: Int = GRPCLimits().connections
  ) async throws -> GRPCListener {
    try await listening(on: ConfigSyncServer.text(of: addresses, sockets)) {
      var limits = GRPCLimits()
      let descriptors = DescriptorLimit.forClients(of: DescriptorLimit.raise())
      limits.connections = max(1, min(connections, descriptors))
      return try await GRPCListener(
        services: services, http: http, webSocket: webSocket, pages: options.pages,
        addresses: addresses.map { ListenAddress($0.host, $0.port, isSecure: $0.isSecure) },
        sockets: sockets, identity: identity, threads: threads, limits: limits,
        servesHTTPOverHTTP2: true)
    }
  }

  private static func text(of addresses: [PeerAddress], _ sockets: [String] = []) -> String {
    (addresses.map(\.description) + sockets).joined(separator: ", ")
  }

  private func listening<Listener>(
    on address: String, _ bind: () async throws -> Listener
  ) async throws -> Listener {
    do {
      return try await bind()
    } catch {
      throw OptionsError("can't listen on \(address): \(ListenProblem.text(of: error))")
    }
  }
}

/// The error of a member that was removed from its cluster for good.
package struct RemovedError: Error, CustomStringConvertible {
  package var directory: String
  package var description: String {
    "this member was removed from its cluster, so the data in \(directory) is obsolete. To "
      + "rejoin, move that directory away, run 'configsync member add' (unless 'member recover' "
      + "has been run already), and start the member again"
  }
}
