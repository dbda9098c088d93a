import Logging
import Raft
import RaftLog
import Store
import Synchronization

extension ClusterMember {
  /// Runs the member until the task is cancelled; may be called once.
  package func run(transport ungated: some Transport) async {
    let transport = GatedTransport(base: ungated, admission: admission)
    let applier = Applier(store: store, hub: hub, environment: environment) { [self] report in
      take(report)
    }
    let parts = RunningParts(applier: applier, transport: transport)
    let (log, recovered) = phase.withLock { phase in
      guard case .opened(let log, let recovered) = phase else {
        preconditionFailure("a member runs once")
      }
      phase = .running(parts)
      return (log, recovered)
    }
    let writer = makeWriter(log, applier: applier, transport: transport)
    let loop = MemberLoop(
      member: self, recovered: recovered, transport: transport, writer: writer, applier: applier)
    let executor = environment.executor
    await withTaskGroup(of: Void.self) { group in
      group.addTask(executorPreference: executor) { await self.tick(transport: transport) }
      group.addTask(executorPreference: executor) { await self.publishAttributes() }
      if let mode = configuration.autoCompaction {
        group.addTask(executorPreference: executor) { await self.compactByItself(mode) }
      }
      await withTaskCancellationHandler {
        await inbox.run(loop)
      } onCancel: {
        inbox.post(.stop)
      }
      // Resumed before the group ends, since tasks of the group may be among the waiters.
      let abandoned = waiters.withLock { $0.close() }
      for proposal in abandoned.proposals { proposal.resume(returning: .failure(.stopped)) }
      for read in abandoned.reads { read.resume(returning: .failure(.stopped)) }
      for question in abandoned.questions { question.resume(returning: .undecided) }
      group.cancelAll()
    }
    phase.withLock { $0 = .stopped }
    writer.finish()
    applier.finish()
    admission.finish()
  }

  /// Returns once the member has known no leader for some election timeouts in a row.
  ///
  /// While there is a leader, waiting takes no timer, because each of many thousand streams may wait.
  package func waitUntilLeaderless(forElectionTimeouts count: Int) async throws {
    var missed: Int = 0
    while missed < count {
      if missed == 0 { try await leaderlessTicks.wait() }
      try await environment.clock.sleep(for: configuration.electionTimeout)
      missed = status.leadership.leader == nil ? missed + 1 : 0
    }
  }

  private func makeWriter(
    _ log: SegmentedLog, applier: Applier, transport: some Transport
  ) -> LogWriter {
    let inbox = inbox
    let reports = LogWriter.Reports(
      send: { messages in transport.send(messages) },
      persisted: { jobs in
        inbox.post(
          jobs.map { job in
            .raft(.persisted(term: job.last.term, index: job.last.index, epoch: job.epoch))
          })
      },
      elapsed: stopwatch(environment.clock),
      wrote: { [self] time in counting.withLock { $0.logWrites.observe(time) } },
      wasReset: { mark in applier.submit(.install(mark)) },
      failed: failStop)
    return LogWriter(
      log, queue: environment.makeQueue("configsync.log"), reports: reports)
  }

  /// Handles what the state machine's thread reports.
  private func take(_ report: Applier.Report) {
    switch report {
    case .applied(let index, let commands, let changesMembers):
      noteApplied(index, commands, changesMembers: changesMembers)
    case .installed(let index):
      noteApplied(index, [], changesMembers: true)
      refreshFence()
      inbox.post(.raft(.snapshotInstalled(index)))
    case .committed(let time): counting.withLock { $0.commits.observe(time) }
    case .durable(let index): inbox.post(.durable(index))
    case .leases(let term, let leases): leaseClock.withLock { $0.begin(in: term, with: leases) }
    case .hashed(let index, let hash): inbox.post(.hashed(index, hash))
    case .removedCompacted: inbox.post(.removedCompacted)
    case .sized(let bytes):
      published.withLock { $0.databaseBytes = bytes }
      inbox.post(.sized(bytes))
    case .refusedSnapshot(let error):
      logger.warning("rejected a snapshot", metadata: ["error": "\(error)"])
    case .failed(let error): failStop(error)
    }
  }

  private func noteApplied(
    _ index: LogIndex, _ commands: [AppliedCommand], changesMembers: Bool
  ) {
    count(commands)
    let effects = commands.compactMap(\.lease)
    if !effects.isEmpty {
      leaseClock.withLock { clock in for effect in effects { clock.apply(effect) } }
    }
    let admitted = commands.compactMap(\.admitted).filter { $0.index > lastIndexAtStart.rawValue }
    if !admitted.isEmpty { admit(admitted) }
    if commands.contains(where: \.isDisagreement) {
      logger.error(
        "the members' data differs, and too few have reported a hash to determine which is correct")
    }
    if changesMembers { refreshRoll() }
    if changesMembers || commands.contains(where: \.changesAlarms) { refreshFence() }
    published.withLock { $0.appliedIndex = index }
    let own = configuration.id.rawValue
    let term = Term(store.current.appliedTerm)
    let (proposals, reads, overtaken) = waiters.withLock { waiters in
      let proposals = commands.compactMap { command in
        command.outcome.request.member == own
          ? waiters.takeProposal(command.outcome.request.number).map { ($0, command.outcome) }
          : nil
      }
      return (proposals, waiters.takeReads(applied: index), waiters.takeOvertaken(by: term))
    }
    // The outcome counts as unknown: a snapshot may have brought the proposal's effect.
    for proposal in overtaken { proposal.resume(returning: .failure(.timedOut(leaderKnown: true))) }
    for (proposal, outcome) in proposals { proposal.resume(returning: .success(outcome)) }
    for read in reads { read.resume(returning: .success(())) }
    let event = LoopEvent.applied(index, changesMembers: changesMembers)
    // The loop needs the writes of clients only to decide when to cut the log. They wait for the
    // next event, since a turn for them would delay the clients that were just answered.
    if changesMembers || commands.isEmpty { inbox.post(event) } else { inbox.leave(event) }
  }

  private func tick(transport: some Transport) async {
    while !Task.isCancelled {
      admission.tick(membership: status.membership, transport: transport)
      // If the sleep is cancelled, the loop ends at its next check.
      try? await environment.clock.sleep(for: configuration.heartbeatInterval)
      let late = waiters.withLock { $0.advance() }
      let isLed = status.leadership.leader != nil
      if !isLed { leaderlessTicks.signal() }
      for proposal in late.proposals {
        proposal.resume(returning: .failure(.timedOut(leaderKnown: isLed)))
      }
      for read in late.reads { read.resume(returning: .failure(.timedOut(leaderKnown: isLed))) }
      for question in late.questions { question.resume(returning: .undecided) }
      inbox.postTick()
    }
  }

  /// Publishes this member's name and client URLs to the cluster if they have changed.
  private func publishAttributes() async {
    let own = MemberAttributes(
      id: configuration.id.rawValue, name: configuration.name,
      clientURLs: configuration.clientURLs)
    while !Task.isCancelled {
      do {
        try await readBarrier()
        let known = try store.members().first { $0.id == own.id }
        if let known, known.name == own.name, known.clientURLs == own.clientURLs { return }
        // A member that is not part of the cluster has nothing to publish.
        guard known != nil else {
          try await environment.clock.sleep(for: configuration.electionTimeout)
          continue
        }
        _ = try await propose(.memberAttributes(own))
      } catch ClusterError.stopped {
        return
      } catch {
        logger.debug("can't publish the member's name yet", metadata: ["error": "\(error)"])
      }
    }
  }
}
