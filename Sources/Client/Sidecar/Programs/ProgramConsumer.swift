package import ConfigSyncClient
import HostProcess
import Logging
import RecordModel

/// The `exec` command: a consumer that gives its keys to a program, and accepts them once that is ready.
package actor ProgramConsumer {
  private let settings: ProgramSettings
  private let consumerSettings: ConsumerSettings
  private let client: ConfigClient?
  private let supervisor: Supervisor
  private let gate: RestartGate?
  private let file: RenderedFile?
  private var state: ReloadState
  /// True if the keys that were offered last are a candidate.
  private var isTryingCandidate: Bool = false
  /// Nil unless the program is running with a candidate that it has accepted.
  private var watch: ReadinessWatch?
  private var offers: Int = 0
  private var namesWarnedOf: [String] = []

  private init(_ settings: ProgramSettings, following keys: ConsumerSettings, client: ConfigClient?)
  {
    self.settings = settings
    self.consumerSettings = keys
    self.client = client
    self.supervisor = Supervisor(settings)
    self.gate = client.flatMap { client in
      settings.stagger.map { RestartGate($0, client: client, logger: keys.logger) }
    }
    self.file = settings.envFile.map { RenderedFile(.init(path: $0), logger: keys.logger) }
    self.state = ReloadState(settings)
  }

  /// Runs the program until it exits for another reason than a restart or a fallback.
  ///
  /// - Parameters:
  ///   - validate: rejects keys by throwing, before the program is affected.
  ///   - exited: gets the exit code before the last requests to the cluster, which may take long.
  /// - Returns: the program's exit code, or 128 plus the number of the signal that ended it.
  /// - Throws: `ConfigUnavailable` if there are no keys to start with; `ProgramError`.
  package static func run(
    _ settings: ProgramSettings, following keys: ConsumerSettings,
    validate: @escaping @Sendable (ConfigKeys) throws -> Void,
    exited: @escaping @Sendable (Int32) -> Void
  ) async throws -> Int32 {
    try await keys.withClientUnlessLocal(nil) { client in
      let program: ProgramConsumer = ProgramConsumer(settings, following: keys, client: client)
      let kind: ConsumerKind = .program(
        withdrawn: { program.supervisor.abandonCandidate() },
        // If the live keys could not be applied, a program that has failed on the candidate is still down.
        returned: { program.supervisor.end() })
      var keys: ConsumerSettings = keys
      keys.isJob = !settings.followsChanges
      if case .restart = settings.reload { keys.restartsService = true }
      // A job is not run a second time, so it could not fall back from a candidate.
      keys.mayBeCanary = !keys.isJob || !settings.fallsBack
      keys.command = ProgramTag(command: settings.words, instance: keys.instance)
      keys.isInTerminal = !settings.isDeclared && Supervisor.isInForeground
      let consumer: Consumer = Consumer(keys, kind: kind) { found, origin in
        try validate(found)
        try await program.use(found, from: origin)
      }
      return try await program.run(consumer, exited: exited)
    }
  }

  private func run(_ consumer: Consumer, exited: @Sendable (Int32) -> Void) async throws -> Int32 {
    let status: Int32
    do {
      status = try await supervise(consumer, exited: exited)
    } catch {
      await gate?.close()
      if isTryingCandidate, error is ProgramError {
        await consumer.withdraw(as: .crash)
      } else {
        await (state.hasStarted ? consumer.withdraw() : consumer.leaveRejection(client))
      }
      throw error
    }
    let wasToldToStop: Bool = await supervisor.wasToldToStop
    let hasFailed: Bool = state.isFailing && settings.followsChanges && !wasToldToStop
    async let closed: Void? = gate?.close()
    if !state.hasCandidate { consumer.noteUnusedCandidate() }
    let farewell: ReportTable.Farewell =
      await supervisor.hasHadStopSignal ? .exit : ReloadState.farewell(afterExit: status)
    if hasFailed, !state.hasCandidate {
      await consumer.leaveRejection(client)
    } else {
      if farewell != .exit { await consumer.introduce(client) }
      await consumer.withdraw(as: farewell)
    }
    await closed
    return status
  }

  private func supervise(_ consumer: Consumer, exited: @Sendable (Int32) -> Void) async throws
    -> Int32
  {
    try await withThrowingTaskGroup(of: Int32?.self) { group in
      defer { group.cancelAll() }
      group.addTask { try await self.supervisor.run() }
      group.addTask {
        await consumer.publishRecords(self.client)
        return nil
      }
      group.addTask {
        try await self.follow(consumer)
        return nil
      }
      group.addTask {
        for await _ in self.supervisor.stops.stream.prefix(1) { consumer.noteStop() }
        return nil
      }
      group.addTask {
        await self.gate?.run()
        return nil
      }
      group.addTask {
        await self.watchReadiness(consumer)
        return nil
      }
      for try await case let status? in group {
        exited(status)
        return status
      }
      throw CancellationError()
    }
  }

  private func follow(_ consumer: Consumer) async throws {
    do {
      try await consumer.load(client)
    } catch let error as ConfigUnavailable where state.hasStarted {
      if settings.fallsBack, state.isFailing, let problem: String = error.cacheProblem {
        logger.warning("can't fall back to the saved copy", metadata: ["reason": "\(problem)"])
      }
      // A program that is not ready yet keeps running, and is checked again.
      if state.isWaitingForReadiness { consumer.refresh() } else { supervisor.end() }
    } catch  where Task.isCancelled {
      return
    }
    state.finishStart()
    if settings.followsChanges { await consumer.follow(client) }
  }

  /// Repeats the readiness check while the program has a candidate, until the task is cancelled.
  private func watchReadiness(_ consumer: Consumer) async {
    while settings.readiness.check != nil, settings.followsChanges,
      (try? await Task.sleep(for: ReadinessWatch.interval)) != nil
    {
      guard let started: ReadinessWatch = watch else { continue }
      let start: ContinuousClock.Instant = .now
      // The only error is a cancellation, which ends the loop.
      let problem: String? = try? await settings.readiness.wait(.one, variables: started.variables)
      // A program that is shutting down is expected to become unready.
      guard await !supervisor.hasHadStopSignal, watch?.serial == started.serial else { continue }
      watch?.note(isReady: problem == nil, after: .now - start)
      if watch?.hasFailed == true { consumer.refresh() }
    }
  }

  private var logger: Logger { consumerSettings.logger }

  private func use(_ keys: ConfigKeys, from origin: ConfigOrigin) async throws {
    let merged: ConfigKeys = keys.merged()
    let variables: Variables = try Variables(merged, naming: settings.naming, holding: .bytes)
    let environment: ProgramVariables = try variables.environment()
    warnOfLostCase(in: merged)
    isTryingCandidate = keys.isCandidate
    offers += 1
    if watch.take()?.hasFailed == true, keys.isCandidate {
      throw ConfigRejection("the program stopped passing its readiness check")
    }
    guard !keys.isCandidate else {
      try await use(candidate: variables, of: keys)
      watch = ReadinessWatch(serial: offers, variables: environment)
      return
    }
    let plan: ReloadState.Plan = state.plan(for: variables, from: origin)
    guard plan != .refuse else {
      throw ConfigRejection("the program already failed with the same keys")
    }
    if plan == .reload { try await waitForTurn(with: variables, of: keys) }
    do {
      try await file?.replace(by: variables.scriptBytes, of: keys)
      guard plan != .keep else {
        state.keep(live: variables)
        await gate?.accept(keys, resumes: false)
        return
      }
      let result: TrialResult =
        plan == .recheck ? await supervisor.recheck() : await supervisor.apply(environment)
      try await conclude(state.note(result, of: variables), about: keys, plan: plan)
    } catch {
      await gate?.leave()
      // The consumer does not retry its cache, and only quotes the reason.
      if origin == .cache, case ConsumerDecision.reject(let rejection, _) = error {
        throw rejection
      }
      throw error
    }
    if state.plan(for: variables, from: origin) == .keep {
      await gate?.accept(keys, resumes: origin == .cluster && plan != .reload)
    }
    await gate?.leave()
  }

  /// Returns if the program is ready with a candidate. Otherwise the consumer offers the live keys next.
  private func use(candidate variables: Variables, of keys: ConfigKeys) async throws {
    let plan: ReloadState.Plan = state.plan(for: variables, from: .cluster)
    // The program has exited on the live keys, and `exec` is about to exit.
    guard plan != .refuse else { throw ConsumerDecision.postpone(retryAfter: nil) }
    if plan == .reload { try await waitForTurn(with: variables, of: keys) }
    var outcome: ReloadState.Outcome = .accept
    do {
      try await file?.replace(by: variables.scriptBytes, of: keys)
      if plan != .keep {
        let result: TrialResult = await supervisor.apply(
          candidate: try variables.environment(),
          restarts: state.needsRestart(withCandidate: variables))
        outcome = state.note(result, ofCandidate: variables)
      }
    } catch {
      await gate?.leave()
      throw error
    }
    await gate?.leave()
    switch outcome {
    case .accept: return
    // A job runs once, and its exit code is its verdict.
    case .fail where !settings.followsChanges: supervisor.end()
    case .fail(let reason): throw ConfigRejection(reason)
    case .complete: supervisor.end()
    case .refuse, .undecided:
      throw ConsumerDecision.postpone(retryAfter: ExecLimits.pausedPollPause)
    }
  }

  /// Takes a slot if restarts are staggered.
  private func waitForTurn(with variables: Variables, of keys: ConfigKeys) async throws {
    guard let gate else { return }
    guard keys.isCandidate || state.isWayBack(variables) else {
      return try await gate.enter(for: keys)
    }
    do {
      try await gate.enterWithoutPauses()
    } catch is ClientError {
      // Leaving a candidate must not depend on the cluster.
      if keys.isCandidate {
        throw ConsumerDecision.postpone(retryAfter: ExecLimits.pausedPollPause)
      }
    }
  }

  /// Returns if the keys are accepted.
  private func conclude(
    _ outcome: ReloadState.Outcome, about keys: ConfigKeys, plan: ReloadState.Plan
  ) async throws {
    switch outcome {
    case .accept: return
    case .complete: supervisor.end()
    case .undecided: throw ConsumerDecision.postpone(retryAfter: nil)
    case .refuse:
      try await Task.sleep(for: settings.stopTimeout)
      throw ConfigRejection("the program was asked to stop, so it is not restarted")
    case .fail(let reason)
    where consumerSettings.feed != nil && !settings.fallsBack && !state.isWaitingForReadiness:
      // Without a cluster, nobody needs a verdict on the keys, and the program may be a failing test.
      logger.info("\(reason)")
      supervisor.end()
      throw ConsumerDecision.postpone(retryAfter: nil)
    case .fail(let reason):
      // Only a restart that took a slot pauses the others, or a host in a crash loop would do so forever.
      if plan == .reload { await gate?.pause() }
      let recovery: ReloadState.Recovery = state.recovery
      await recover(recovery, from: reason, about: keys)
      throw ConsumerDecision.reject(
        ConfigRejection(reason),
        retryAfter: recovery == .keepChecking ? ExecLimits.recheckPause : nil)
    }
  }

  private func recover(
    _ recovery: ReloadState.Recovery, from reason: String, about keys: ConfigKeys
  ) async {
    switch recovery {
    case .keepChecking, .awaitCache: return
    case .exit: supervisor.end()
    case .fallBack(let variables):
      logger.warning("falling back to the last accepted keys", metadata: ["reason": "\(reason)"])
      do {
        try await file?.replace(by: variables.scriptBytes, of: keys)
        let result: TrialResult = await supervisor.apply(try variables.environment())
        if case .fail(let reason) = state.note(result, of: variables) {
          throw ConfigRejection(reason)
        }
      } catch {
        logger.error("the fallback failed", metadata: ["reason": "\(error)"])
      }
      // This has no effect while the program is running.
      supervisor.end()
    }
  }

  private func warnOfLostCase(in keys: ConfigKeys) {
    let names: [String] = settings.naming.namesLosingCase(in: keys)
    guard !names.isEmpty, exchange(&namesWarnedOf, with: names) != names else { return }
    logger.warning(
      """
      environment variable names are converted to upper case; use --variable-case keep to preserve \
      them
      """,
      metadata: ["keys": "\(names.joined(separator: ", "))"])
  }
}
