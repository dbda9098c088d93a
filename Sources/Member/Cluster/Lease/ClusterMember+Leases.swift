import Raft
package import Store
import Synchronization

/// Leases, as etcd's Lease service offers them.
extension ClusterMember {
  /// Grants a lease, under a new id if `id` is 0.
  ///
  /// - Parameter ttl: seconds; raised to `ClusterConfiguration.shortestLease`.
  /// - Returns: the id, and the granted seconds.
  /// - Throws: `ClusterError`; `StoreError.leaseExists` or `.leaseTooLong`.
  package func grantLease(
    _ id: Int64, ttl: Int64, for caller: Caller = .cluster
  ) async throws -> (id: Int64, ttl: Int64) {
    let ttl = max(ttl, configuration.shortestLease)
    while true {
      let chosen = id != 0 ? id : freshLeaseID()
      let outcome = try await propose(.lease(.grant(id: chosen, ttl: ttl)), for: caller)
      // If a random id is already taken, draw another one.
      if id == 0, case .failure(.leaseExists) = outcome.result { continue }
      _ = try outcome.result.get()
      return (chosen, ttl)
    }
  }

  /// Ends a lease and deletes its keys at one revision, which it returns.
  package func revokeLease(
    _ id: Int64, for caller: Caller = .cluster
  ) async throws -> Revision {
    let outcome = try await propose(.lease(.revoke(id: id)), for: caller)
    _ = try outcome.result.get()
    return outcome.revision
  }

  /// Restarts the time of a lease.
  ///
  /// - Returns: the seconds that the lease has from now on; nil if there is no such lease.
  package func renewLease(_ id: Int64) async throws(ClusterError) -> Int64? {
    try await askLeader(.renew(id: id))?.ttl
  }

  /// Returns the seconds left, the seconds granted, and the keys of a lease; nil if there is no
  /// such lease.
  package func leaseTimeLeft(
    _ id: Int64
  ) async throws -> (left: Int64, ttl: Int64, keys: [Key])? {
    guard let time = try await askLeader(.timeLeft(id: id)) else { return nil }
    // The leader may have ended the lease by an entry that this member has not applied yet.
    try await readBarrier()
    guard let keys = try store.lease(id)?.keys else { return nil }
    return (time.left, time.ttl, keys)
  }

  /// Returns the ids of all leases, ascending.
  package func leases() async throws -> [Int64] {
    try await readBarrier()
    return try store.leases().map(\.id)
  }

  /// Returns a random positive id. It is drawn before the proposal, since applying must be
  /// deterministic.
  private func freshLeaseID() -> Int64 {
    while true {
      let id = Int64(numbers.nextRandom() >> 1)
      if id != 0 { return id }
    }
  }

  // MARK: - Asking the leader

  private func askLeader(
    _ question: LeaseQuestion
  ) async throws(ClusterError) -> (left: Int64, ttl: Int64)? {
    let start = waiters.withLock { $0.tick }
    while true {
      switch try await answerOfLeader(question) {
      case .alive(let left, let ttl): return (left, ttl)
      case .unknown: return nil
      case .undecided: break
      }
      guard waiters.withLock({ $0.tick }) - start < configuration.requestTicks else {
        throw .timedOut(leaderKnown: status.leadership.leader != nil)
      }
      do {
        try await environment.clock.sleep(for: configuration.heartbeatInterval)
      } catch {
        throw .stopped
      }
    }
  }

  private func answerOfLeader(_ question: LeaseQuestion) async throws(ClusterError) -> LeaseAnswer {
    guard let leader = status.leadership.leader else { return .undecided }
    if leader == configuration.id { return await answer(question) }
    guard let transport = running?.transport else { throw .stopped }
    let number = numbers.nextRandom()
    let own = configuration.id
    let ticks = configuration.electionTicks
    return await withCheckedContinuation { continuation in
      let isOpen = waiters.withLock { $0.ask(continuation, number: number, ticks: ticks) }
      guard isOpen else { return continuation.resume(returning: .undecided) }
      transport.send(LeaseMessage(from: own, to: leader, number: number, body: .question(question)))
    }
  }

  // MARK: - Answering other members

  package func received(_ message: LeaseMessage) {
    guard admission.accepts(from: message.from) else { return }
    switch message.body {
    case .answer(let answer):
      waiters.withLock { $0.takeQuestion(message.number) }?.resume(returning: answer)
    case .question(let question):
      // Above the limit a question is dropped, and the other member asks again.
      guard let transport = running?.transport, leaseQuestions.take() else { return }
      Task(executorPreference: environment.executor) { [self] in
        let answer = await answer(question)
        leaseQuestions.free()
        transport.send(
          LeaseMessage(
            from: configuration.id, to: message.from, number: message.number,
            body: .answer(answer)))
      }
    }
  }

  /// Answers a question as the leader.
  ///
  /// The lease clock's answer counts only once a majority has confirmed, after the question, that
  /// this member still leads. Otherwise a newer leader may have ended the lease already (etcd issue
  /// 15247).
  private func answer(_ question: LeaseQuestion) async -> LeaseAnswer {
    switch question {
    case .renew(let id): await renew(id)
    case .timeLeft(let id): await timeLeft(id)
    }
  }

  private func renew(_ id: Int64) async -> LeaseAnswer {
    switch leaseClock.withLock({ $0.renew(id) }) {
    case .notLeading, .ending: return .undecided
    case .unknown: return await confirmUnknown(id)
    case .renewed(let lease, let term, let undo):
      guard await confirm(in: term, undoing: undo),
        leaseClock.withLock({ $0.holds(lease, in: term) })
      else { return .undecided }
      return .alive(left: lease.ttl, ttl: lease.ttl)
    }
  }

  /// Returns true if the leadership was confirmed after the call and `undo`, if given, is
  /// committed. The caller must then check that the lease clock is still in `term`.
  private func confirm(in term: Term, undoing undo: LeaseClock.Undo?) async -> Bool {
    do {
      guard let undo else {
        try await readBarrier()
        return true
      }
      // Committing the checkpoint in `term` proves the leadership, too.
      let outcome = try await propose(
        .lease(.checkpoint([undo.command], term: term.rawValue)))
      guard case .success = outcome.result else { return false }
      leaseClock.withLock { $0.finish(undo) }
      return true
    } catch {
      return false
    }
  }

  private func confirmUnknown(_ id: Int64) async -> LeaseAnswer {
    let term = leaseClock.withLock { $0.term }
    guard let term, await confirm(in: term, undoing: nil) else { return .undecided }
    return leaseClock.withLock { clock in
      clock.term == term && clock.lease(id) == nil ? .unknown : .undecided
    }
  }

  private func timeLeft(_ id: Int64) async -> LeaseAnswer {
    guard let term = leaseClock.withLock({ $0.term }),
      await confirm(in: term, undoing: nil)
    else { return .undecided }
    return leaseClock.withLock { clock in
      guard clock.term == term else { return .undecided }
      guard let found = clock.lease(id) else { return .unknown }
      return .alive(left: found.left, ttl: found.ttl)
    }
  }
}
