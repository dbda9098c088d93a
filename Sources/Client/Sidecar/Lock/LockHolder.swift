package import ConfigSyncClient
import HostProcess
import HostSystem

/// Runs a program while holding a lock, and releases the lock only after the program has exited.
package struct LockHolder: Sendable {
  private typealias Events = AsyncThrowingStream<LockState.Event, any Error>

  /// Renewals per TTL.
  private static let renewals: Int = 3
  /// Time after which releasing is abandoned. The lock is then free when its lease expires.
  private static let releaseTimeout: Duration = .seconds(5)

  private let client: ConfigClient
  private let name: String
  private let lease: Int64
  private let ttl: Duration

  /// Waits for the lock, runs the program and releases the lock. From then on, this process catches the
  /// signals in `SignalTrap.forwarded`.
  ///
  /// - Throws: `ClientError` if the lock can't be requested; `ProgramError`.
  package static func run(
    _ words: [String], holding name: String, ttlSeconds: Int64, client: ConfigClient
  ) async throws -> LockOutcome {
    let lease: (id: Int64, seconds: Int64) = try await client.grantLease(seconds: ttlSeconds)
    let holder = LockHolder(
      client: client, name: name, lease: lease.id, ttl: .seconds(lease.seconds))
    do {
      let outcome: LockOutcome = try await holder.hold(words)
      await holder.release()
      return outcome
    } catch {
      await holder.release()
      throw error
    }
  }

  private func hold(_ words: [String]) async throws -> LockOutcome {
    let signals: AsyncStream<TrappedSignal> = try SignalTrap(SignalTrap.forwarded).signals()
    // The loop below never suspends while it handles an event, so only a few can wait.
    let (events, sink) = Events.makeStream(bufferingPolicy: .unbounded)
    return try await withThrowingDiscardingTaskGroup { group in
      defer { group.cancelAll() }
      group.addTask { for await signal in signals { sink.yield(.signal(signal)) } }
      group.addTask { await keepAlive(sink) }
      group.addTask { await acquire(sink) }
      var state: LockState = LockState(ttl: ttl, now: .now)
      var program: GuardedProgram?
      var scheduled: [ContinuousClock.Instant] = []
      sink.yield(.timer)
      for try await event in events {
        switch state.step(event, at: .now) {
        case nil: break
        case .start(let deadline):
          // Unlike posix_spawn, env(1) also runs scripts without a shebang line.
          let started: GuardedProgram = try GuardedProgram(
            ["/usr/bin/env"] + words, environment: ProgramEnvironment.withoutLogin(),
            deadline: deadline)
          program = started
          group.addTask { sink.yield(.exited(status: await started.wait())) }
        case .extend(let deadline): program?.extend(to: deadline)
        case .forward(let signal): program?.forward(signal)
        case .finish(let outcome): return outcome
        }
        for time in state.checkTimes where !scheduled.contains(time) {
          group.addTask { if (try? await Task.sleep(until: time)) != nil { sink.yield(.timer) } }
        }
        scheduled = state.checkTimes
      }
      throw CancellationError()
    }
  }

  /// Waits for the lock, then reports when its key is deleted.
  private func acquire(_ sink: Events.Continuation) async {
    let key: ClientRange
    do {
      key = .key(try await client.lock(name, lease: lease))
    } catch {
      return sink.finish(throwing: error)
    }
    sink.yield(.acquired)
    await renew(sink)
    // The watch notices a revoked lease sooner than the next renewal, which remains the fallback.
    var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(5))
    repeat {
      guard let found = try? await client.range(key) else { continue }
      if found.items.isEmpty {
        sink.yield(.lost(reason: "its lease was revoked or its key was deleted"))
        return
      }
      try? await client.watch(key, from: found.revision + 1) { batch in
        !batch.events.contains { $0.kind == .delete }
      }
    } while (try? await backoff.wait()) != nil
  }

  /// Renews the lease until the task is cancelled. `LockState` decides when failures have lasted too long.
  private func keepAlive(_ sink: Events.Continuation) async {
    let interval: Duration = ttl / LockHolder.renewals
    var backoff: Backoff = Backoff(initial: interval / 16, maximum: interval / 4)
    var next: ContinuousClock.Instant = .now + interval
    while (try? await Task.sleep(until: next)) != nil {
      next = .now + interval
      if await renew(sink) {
        backoff.reset()
      } else {
        next = .now + backoff.next()
      }
    }
  }

  /// Returns true if the store has responded.
  @discardableResult private func renew(_ sink: Events.Continuation) async -> Bool {
    let sentAt: ContinuousClock.Instant = .now
    do {
      let isAlive: Bool = try await client.renewLease(lease) != nil
      sink.yield(
        isAlive ? .renewed(sentAt: sentAt) : .lost(reason: "its lease has expired or was revoked"))
      return true
    } catch {
      return false
    }
  }

  private func release() async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { try? await client.revokeLease(lease) }
      group.addTask { try? await Task.sleep(for: LockHolder.releaseTimeout) }
      await group.next()
      group.cancelAll()
    }
  }
}
