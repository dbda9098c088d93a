import ConfigSyncClient
import GRPCServer
import Identity
import Logging
import RecordModel
import RelayCore
import Store

/// A relay without its listeners: its parts, and the tasks that keep them current.
final class RunningRelay: Sendable {
  let parts: RelayParts
  let follower: Follower
  let saver: ReplicaSaver?
  let reports: ReportBoard
  let uplink: SummaryUplink
  let polls: PollBoard
  let resource: ConfigResource
  private let watches: RelayWatches
  private let canary: CanaryReporter

  /// - Parameters:
  ///   - own: a client with the relay's login.
  ///   - anonymous: a client without a login, for the tokens of callers.
  init(
    _ settings: RelaySettings, own: ConfigClient, anonymous: ConfigClient,
    listenerTLS: TLSIdentity? = nil, logger: Logger
  ) throws {
    let scope: RelayScope = RelayScope(prefixes: settings.prefixes)
    let upstream: Upstream = Upstream(client: own, scope: scope, settings: settings)
    let keeper: ReplicaKeeper = ReplicaKeeper(timeout: settings.upstreamTimeout)
    let authority: Authority = Authority(
      upstream: upstream, keeper: keeper, probes: AccessProbes(client: anonymous, keeper: keeper),
      listenerTLS: listenerTLS, logger: logger)
    let forwarder: Forwarder = Forwarder(
      client: settings.trustsLocalCallers ? own : anonymous, keeper: keeper,
      trustsCallers: settings.trustsLocalCallers)
    parts = RelayParts(
      settings: settings, scope: scope, keeper: keeper, authority: authority, forwarder: forwarder,
      gaps: HistoryGaps(upstream: upstream, keeper: keeper), clientLog: ClientLog(logger: logger),
      certificates: [("clients", listenerTLS), ("cluster", own.tlsIdentity)].compactMap {
        name, identity in identity.map { (name, $0) }
      })
    saver = try settings.dataDirectory.map {
      try ReplicaSaver(
        directory: $0, keyFile: settings.cacheKeyFile, keeper: keeper, authority: authority,
        logger: logger)
    }
    reports = ReportBoard(relay: parts)
    uplink = SummaryUplink(board: reports, upstream: upstream, keeper: keeper, logger: logger)
    polls = PollBoard(relay: parts, reports: reports)
    resource = ConfigResource(
      relay: parts, contents: PrefixContents(relay: parts), polls: polls,
      logins: BasicLogins(client: anonymous, authority: authority, keeper: keeper),
      commits: CommitFinder(client: own, keeper: keeper))
    watches = RelayWatches(relay: parts)
    canary = CanaryReporter(relay: parts, board: reports)
    follower = Follower(upstream: upstream, keeper: keeper, authority: authority, logger: logger) {
      [saver, reports, resource, canary] change in
      defer { canary.report() }
      if case .restore = change { resource.polls.noteRestore() }
      if case .revocation = change { saver?.erase() }
      var folders: Set<ExactText>?
      var hasCandidates: Bool = true
      if case .revisions(let batches) = change {
        guard !batches.isEmpty else { return }
        folders = settings.httpURLs.isEmpty ? [] : PrefixContents.folders(changedBy: batches)
        hasCandidates = batches.contains { $0.changes.contains(where: \.item.key.isCandidate) }
      }
      resource.contents.remove(folders)
      resource.polls.wakeRequests(for: folders)
      if hasCandidates { reports.noteCandidateChange() }
      saver?.noteChange()
    }
    saver?.restore(into: follower)
  }

  /// - Parameter clientURLs: returns the URLs for the member list.
  func services(clientURLs: @escaping @Sendable () -> [String]) -> GRPCServices {
    var services: GRPCServices = GRPCServices()
    RelayKV(relay: parts).register(in: &services)
    watches.register(in: &services)
    RelayLeases(relay: parts).register(in: &services)
    RelayServices(relay: parts, logins: resource.logins, clientURLs: clientURLs).register(
      in: &services)
    ReportService(relay: parts, board: reports).register(in: &services)
    guard parts.settings.listenerTLS.invitesCertificate else { return services }
    return services.guarded(by: UncertifiedCallers(authority: parts.authority))
  }

  /// Runs until the task is cancelled.
  ///
  /// - Parameter attempted: see `Follower.run`.
  func run(attempted: @escaping @Sendable ((any Error)?) -> Void) async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.follower.run(attempted: attempted) }
      group.addTask { await self.saver?.run() }
      group.addTask { await self.reports.run { self.uplink.wake() } }
      if parts.settings.writesRecords { group.addTask { await self.uplink.run() } }
      group.addTask { await self.keepTime() }
      group.addTask { await self.keepReviewing() }
      group.addTask {
        await every(self.parts.settings.progressInterval) { self.watches.tellProgress() }
      }
      group.addTask {
        await every(PermitLimits.tokenLifetime) {
          self.parts.authority.forgetIdleCallers()
          self.parts.gaps.forget()
          self.parts.clientLog.forgetSecretReads()
        }
      }
      await every(.seconds(1)) {
        self.follower.expireCandidate()
        self.canary.report()
        self.polls.forgetSilentInstances()
        self.reports.expire()
      }
    }
  }

  /// Saves the replica and sends the last summary, after `run` has ended.
  func finish() async {
    canary.leave()
    await saver?.finish()
    guard parts.settings.writesRecords else { return }
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await self.uplink.finish() }
      // The sleep is cancelled once the summary is sent.
      group.addTask { try? await Task.sleep(for: RelayLimits.farewell) }
      await group.next()
      group.cancelAll()
    }
  }

  private func keepTime() async {
    var wasOnline: Bool = false
    while (try? await Task.sleep(for: RelayLimits.tick)) != nil {
      polls.wakeDueRequests()
      let isOnline: Bool = parts.keeper.isOnline
      if wasOnline, !isOnline {
        parts.keeper.failReaders()
        watches.endLedStreams()
        // The file then has the time of the last contact.
        saver?.noteChange()
      }
      if isOnline != wasOnline {
        polls.wakeRequests(for: nil)
        reports.noteCandidateChange()
      }
      wasOnline = isOnline
    }
  }

  /// Checks all callers again after each change of the permissions.
  private func keepReviewing() async {
    var generation: UInt64 = parts.authority.generation
    while (try? await Task.sleep(for: RelayLimits.tick)) != nil {
      guard generation != parts.authority.generation, parts.keeper.isOnline else { continue }
      generation = parts.authority.generation
      await parts.authority.renewPermits()
      await watches.review()
      polls.wakeRequests(for: nil)
    }
  }
}
