import Foundation
import HostSystem
import Logging
import NIOConcurrencyHelpers
import RecordModel
import ServiceLifecycle
import StoreModel
import Synchronization

/// Brings the revisions of a prefix to a function, one at a time, and tells the store what the function has said.
///
/// It owns a `ConsumerState`. `LiveConfiguration` and the commands `exec`, `render` and `flags` differ in the function.
package final class Consumer: Sendable {
  /// Puts keys to use, or rejects them by an error.
  package typealias Use = @Sendable (ConfigKeys, ConfigOrigin) async throws -> Void

  let settings: ConsumerSettings
  let kind: ConsumerKind
  let use: Use
  let monitor: ConsumerMonitor
  let publisher: RecordPublisher?
  private let cache: CacheFile?
  let state: NIOLockedValueBox<ConsumerState>
  let trial: NIOLockedValueBox<TrialState>
  private let waiting = NIOLockedValueBox<[PrefixReader.Reading]>([])
  private let hasHadSecrets = Atomic(false)
  private let hasContact: Synchronization.Atomic<Bool> = .init(false)
  let knownCommit = NIOLockedValueBox<(revision: Int64, commit: CommitID?)?>(nil)
  let lifecycle = ConsumerLifecycle()
  let wakes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  package init(
    _ settings: ConsumerSettings, kind: ConsumerKind = .value,
    alert: @escaping @Sendable (ConfigAlert) -> Void = { _ in }, use: @escaping Use
  ) {
    self.kind = kind
    let starts: TrialState.Starts =
      switch kind {
      case _ where settings.restartsService: .allKeys
      case .program: .firstKeys
      case .value where settings.isLibrary: .firstKeys
      case .value, .files: .unknown
      }
    trial = NIOLockedValueBox(TrialState(profile: settings.canaryProfile, starts: starts))
    let prefix = ConfigKeys.folder(settings.prefix)
    let instance = oneLine(settings.instance ?? "", bytes: ConsumerLimits.reasonBytes)
    self.settings = settings
    self.use = { keys, origin in
      try keys.checkIsUnmasked()
      try await use(keys, origin)
    }
    monitor = ConsumerMonitor(prefix: prefix, logger: settings.logger, alert: alert)
    publisher = settings.instance == nil || settings.noRecord ? nil : RecordPublisher(settings)
    cache = settings.cache.map(CacheFile.init)
    state = NIOLockedValueBox(ConsumerState(instance: instance, prefix: prefix))
  }

  /// Puts a first configuration to use: that of the cluster, or else that of the cache.
  ///
  /// - Throws: `ConfigUnavailable`; the errors of `withConfigClient` for wrong settings.
  package func start(_ shared: ConfigClient? = nil) async throws {
    try await settings.withClientUnlessLocal(shared) { client in
      do {
        try await load(client)
        // A job writes no record while it runs, but its prefix has had a consumer.
        if settings.isLibraryJob { await introduce(client) }
      } catch let error as ConfigUnavailable where error.cause is ConfigRejection {
        await leaveRejection(client)
        throw error
      }
    }
  }

  /// Follows the prefix until the task is cancelled or shut down gracefully, or until `close`. It may be called once.
  package func run(_ shared: ConfigClient? = nil) async throws {
    guard lifecycle.begin() else { return }
    defer { lifecycle.finish() }
    try await settings.withClientUnlessLocal(shared) { client in
      await cancelWhenGracefulShutdown {
        await withDiscardingTaskGroup { group in
          if !self.settings.isLibraryJob {
            group.addTask { await self.publishRecords(client) }
            group.addTask {
              // `render` and sinks don't call `start`.
              if case .files = self.kind, let client { _ = await self.startOnCandidate(client) }
              await self.follow(client)
            }
          }
          await self.lifecycle.waitForClose()
          group.cancelAll()
        }
      }
    }
    if let outcome: ConsumerRecord.Outcome = lifecycle.takeOutcome() {
      return await signOff(outcome, through: publisher, using: shared)
    }
    // The lease is no longer renewed, so after a slow reload command the marker would look like a crash.
    async let restored: Void = restoreLiveFiles()
    await publisher?.withdraw(shared, as: settings.isPermanent ? .handover : .exit)
    await restored
  }

  /// Ends `run`, and signs off. After `run` has ended, only an error is worth another sign-off.
  func close(_ shared: ConfigClient?, as outcome: ConsumerRecord.Outcome) async {
    switch await lifecycle.close(as: outcome) {
    case .notStarted: await signOff(outcome, through: publisher, using: shared)
    case .finished where outcome == .error || settings.isJob:
      await signOff(
        outcome, through: publisher.map { _ in RecordPublisher(settings) }, using: shared)
    case .finished, .signedOff: break
    }
  }

  /// True from a successful read of the keys until the next failure to read or watch them.
  package var isConnected: Bool { hasContact.load(ordering: .relaxed) }

  /// Makes `run` offer the latest keys once more, even if they were accepted. It does nothing before the first keys.
  package func refresh() {
    state.withLockedValue { $0.requestRefresh() }
    wakes.continuation.yield()
  }

  // MARK: - The steps of `start` and `run`

  /// Does what `start` does, but sends no record.
  package func load(_ client: ConfigClient?) async throws {
    let cause: any Error
    do {
      // A cache that can't be read is no copy.
      let cached: ConfigKeys? = try? await onFileThread {
        try self.cache?.read(prefix: self.settings.prefix, others: self.settings.otherPrefixes)
      }
      let keys: ConfigKeys = try await source(client).load(after: cached)
      if keys.isStale, let cached, cached.cluster == keys.cluster, cached.revision > keys.revision {
        throw ClientError(.unreachable, "the relay can't reach the cluster", cause: .noLeader)
      }
      if !keys.isStale { monitor.history.noteContact(isLasting: false) }
      if let client, !keys.isStale, await startOnCandidate(client) { return }
      // A service that has failed on the candidate has been offered the live keys already.
      let earlier: ConfigRejection? = state.withLockedValue { $0.record.reason }.map {
        ConfigRejection($0)
      }
      guard let rejection = await receive(keys) ?? earlier else { return }
      cause = rejection
    } catch {
      cause = error
    }
    try Task.checkCancellation()
    try await startFromCache(because: cause)
  }

  /// Offers each change until the task is cancelled. It may be called once.
  package func follow(_ client: ConfigClient?) async {
    let (wakes, wake) = self.wakes
    await withDiscardingTaskGroup { group in
      group.addTask {
        await self.source(client).run(
          after: self.state.withLockedValue { $0.copy }
        ) { event in
          self.note(event)
          wake.yield()
        }
      }
      // `start` may have rejected keys, which are retried even while the cluster can't be reached.
      wake.yield()
      var scheduled: [ContinuousClock.Instant] = []
      for await _ in wakes {
        // `catchUp` throws nothing.
        try? await inChildTask { await self.catchUp() }
        let times: [ContinuousClock.Instant] = [
          state.withLockedValue { $0.retryTime }, trial.withLockedValue { $0.wakeTime },
        ].compactMap { $0 }
        for time in times where !scheduled.contains(time) {
          group.addTask { if (try? await Task.sleep(until: time)) != nil { wake.yield() } }
        }
        scheduled = times
      }
    }
  }

  private func source(_ client: ConfigClient?) -> any KeySource {
    if let client {
      PrefixFollower(client: client, settings: settings)
    } else {
      LocalFollower(settings: settings)
    }
  }

  /// Offers the keys that wait, the candidate, and a retry that is due.
  private func catchUp() async {
    while let reading = await next() {
      trial.withLockedValue { $0.observe(reading) }
      if hasCandidate { publish() } else { await receive(reading.keys) }
    }
    guard !Task.isCancelled else { return }
    await advanceTrial()
    if !Task.isCancelled, !hasCandidate,
      let keys = state.withLockedValue({ $0.keysToRetry(at: .now) })
    {
      let before: RecordPublisher.Publication = publication
      await offer(keys)
      if before != publication { publish() }
    }
  }

  private func note(_ event: PrefixFollower.Event) {
    switch event {
    case .keys(let reading):
      hasContact.store(true, ordering: .relaxed)
      if !reading.keys.isStale { monitor.history.noteContact(isLasting: true) }
      interruptIfWithdrawn(by: reading)
      waiting.withLockedValue { $0 = $0.suffix(ConsumerLimits.waitingRevisions - 1) + [reading] }
    case .interrupted:
      hasContact.store(false, ordering: .relaxed)
      monitor.history.noteInterruption()
      trial.withLockedValue { $0.disconnect(at: .now) }
    case .failing(let reason): monitor.raise(.disconnected(reason: reason))
    case .lagging:
      state.withLockedValue { $0.forgetRevisions() }
      publish()
    case .recovered: monitor.recovered()
    }
  }

  /// Returns the next keys that wait, or after a quiet period the newest; nil if there are none, or the task is cancelled.
  private func next() async -> PrefixReader.Reading? {
    guard var keys = waiting.withLockedValue({ $0.isEmpty ? nil : $0.removeFirst() }) else {
      return nil
    }
    // The withdrawal of a candidate must not wait.
    let mayWait: Bool = state.withLockedValue { $0.record.accepted != nil } && !hasCandidate
    for _ in 0..<ConsumerLimits.quietPeriods where mayWait && settings.quietPeriod > .zero {
      guard (try? await Task.sleep(for: settings.quietPeriod)) != nil,
        let newer = waiting.withLockedValue({ exchange(&$0, with: []).last })
      else { break }
      keys = newer
    }
    return Task.isCancelled ? nil : keys
  }

  /// - Returns: the reason if the keys are new and rejected.
  @discardableResult private func receive(_ keys: ConfigKeys) async -> ConfigRejection? {
    // An unchanged record is sent too, since a restored cluster has an older one.
    defer { publish() }
    monitor.checkMarks(of: keys)
    guard state.withLockedValue({ $0.receive(keys) }) else { return nil }
    async let _ = tellIfSlow(keys.revision)
    return await offer(keys)
  }

  /// Without this, a revert would find the former keys in the record while the service is about to get the reverted ones.
  private func tellIfSlow(_ revision: Int64) async {
    if (try? await Task.sleep(for: ConsumerLimits.slowUse)) != nil {
      publish { $0.pending = revision }
    }
  }

  /// Offers live keys, and returns the reason if they are rejected.
  @discardableResult func offer(_ keys: ConfigKeys) async -> ConfigRejection? {
    let keys = marked(keys)
    // After a promotion or a rejection of the candidate, the service may have these values already.
    let isUnchanged: Bool = trial.withLockedValue { $0.canary?.given != nil } && isInUse(keys)
    do {
      try await isUnchanged ? deliver(keys) : use(keys, .cluster)
    } catch ConsumerDecision.postpone(let pause) {
      state.withLockedValue { state in
        state.retryTime = pause.map { .now + $0 }
        state.postpone(keys)
      }
      return nil
    } catch ConsumerDecision.withhold(let obstacle, let pause) {
      state.withLockedValue { state in
        state.retryTime = pause.map { .now + $0 }
        state.withhold(keys, because: obstacle)
      }
      return nil
    } catch ConsumerDecision.reject(let rejection, let pause) {
      return await reject(keys, because: rejection, retryAfter: pause)
    } catch {
      // An error that a cancellation has caused says nothing about the keys.
      guard !Task.isCancelled else { return ConfigRejection(error, about: keys) }
      return await reject(keys, because: error, retryAfter: settings.retryPause)
    }
    state.withLockedValue { $0.accept(keys, at: now) }
    trial.withLockedValue { $0.accept(keys) }
    if !isUnchanged { monitor.applied(keys, from: settings.feed == nil ? "cluster" : "files") }
    guard let cache else { return nil }
    do {
      try await onFileThread { try cache.write(keys, secrets: self.settings.secrets) }
    } catch {
      monitor.raise(.cacheFailed(reason: "\(error)"))
    }
    return nil
  }

  private func reject(
    _ keys: ConfigKeys, because error: any Error, retryAfter pause: Duration?
  ) async -> ConfigRejection {
    let reason: ConfigRejection = ConfigRejection(error, about: keys)
    let isNew: Bool = state.withLockedValue { state in
      state.retryTime = pause.map { .now + $0 }
      return state.reject(keys, because: "\(reason)", at: now)
    }
    if isNew { monitor.raise(.rejected(revision: keys.revision, reason: reason, cause: error)) }
    await fallBackFromCandidate()
    trial.withLockedValue { $0.canary?.noteLive(.rejected) }
    return reason
  }

  private func startFromCache(because cause: any Error) async throws {
    guard let cache else { throw ConfigUnavailable(cause: cause) }
    do {
      let keys = marked(
        try await onFileThread {
          try cache.read(prefix: self.settings.prefix, others: self.settings.otherPrefixes)
        })
      do { try await use(keys, .cache) } catch { throw ConfigRejection(error, about: keys) }
      state.withLockedValue { $0.fallBack(to: keys, at: now) }
      trial.withLockedValue { $0.start(fromCache: keys) }
      if !(cause is ConfigRejection) { monitor.raise(.disconnected(reason: "\(cause)")) }
      monitor.applied(keys, from: "cache")
      publish()
    } catch {
      throw ConfigUnavailable(cause: cause, cacheProblem: "\(error)")
    }
  }

  func marked(_ keys: ConfigKeys) -> ConfigKeys {
    var keys = keys
    keys.isBesideSecrets =
      hasHadSecrets.logicalOr(keys.hasSecrets || !settings.secrets.isEmpty, ordering: .relaxed)
      .newValue
    return keys
  }

  var now: String { Date().formatted(.iso8601) }
}
