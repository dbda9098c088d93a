import ConfigSyncClient
import Logging

/// Limits the number of instances that restart at a time, and pauses them all after a failure.
///
/// It uses only leases with derived ids, because a consumer's role can't read any key that it may write.
/// Only `enter` and `close` wait for the cluster.
actor RestartGate {
  private let settings: ProgramSettings.Stagger
  private let client: ConfigClient
  private let logger: Logger
  private let wakes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private var state: StaggerState = StaggerState()
  private var pauses: PauseState = PauseState()
  /// The ids of the pauses for the keys that were last asked about.
  private var knownPauses: (keys: ConfigKeys, ids: [Int64])?
  /// Keys that the program is ready with although they may be paused.
  private var provenKeys: ConfigKeys?
  /// True if the last attempt to enter has rejected the keys.
  private var hasRejected: Bool = false
  private var lastNotice: String?

  init(_ settings: ProgramSettings.Stagger, client: ConfigClient, logger: Logger) {
    self.settings = settings
    self.client = client
    self.logger = logger
  }

  /// Takes a slot for a restart with these keys.
  ///
  /// - Throws: `ConsumerDecision` if the instance must try again later.
  func enter(for keys: ConfigKeys) async throws {
    do {
      try await acquire(for: keys)
      lastNotice = nil
    } catch let error as ClientError {
      leave()
      guard error.kind == .refused else {
        notice("the restart is waiting for the cluster", reason: error.description)
        throw ConsumerDecision.postpone(retryAfter: ExecLimits.pausedPollPause)
      }
      throw rejection("the cluster refused a restart slot: \(error)")
    }
  }

  /// Takes a slot for a restart with a candidate, or back from one. Pauses are about live keys, and don't apply.
  ///
  /// - Throws: `ConsumerDecision` if all slots are taken; `ClientError`.
  func enterWithoutPauses() async throws {
    try await takeSlot(pauses: [])
    lastNotice = nil
  }

  /// Pauses the rollout of the keys that the slot was taken for.
  func pause() {
    state.fail()
    pauses.fail()
    wakes.continuation.yield()
  }

  /// Notes the keys that the program is ready with.
  ///
  /// - Parameter resumes: true to resume a paused rollout of these keys. A successful fix always does.
  func accept(_ keys: ConfigKeys, resumes: Bool) {
    guard pauses.accept(keys) || resumes else { return }
    provenKeys = keys
    wakes.continuation.yield()
  }

  /// Releases the slot, if one is held.
  func leave() {
    state.finish()
    wakes.continuation.yield()
  }

  /// Sends requests as they become due, until the task is cancelled.
  func run() async {
    async let _ = every(ExecLimits.slotRenewalPause / 3) { [wakes] in wakes.continuation.yield() }
    for await _ in wakes.stream {
      // A request that is in flight at the exit must not be lost.
      await Task { await self.sendDueRequests() }.value
    }
  }

  /// Sends the last requests, after `run` has returned.
  func close() async {
    state.finish()
    await sendDueRequests()
  }

  private func acquire(for keys: ConfigKeys) async throws {
    let ids: [Int64] = try await pauseIDs(for: keys)
    let relevant: [Int64] = pauses.begin(with: keys, ids: ids)
    try await checkPauses(relevant)
    // The record must stop showing a rejection before the restart begins.
    if exchange(&hasRejected, with: false) { throw ConsumerDecision.postpone(retryAfter: .zero) }
    try await takeSlot(pauses: relevant)
    // The previous holder may have failed since the first check.
    try await checkPauses(relevant)
  }

  private func takeSlot(pauses relevant: [Int64]) async throws {
    let slots: [Int64] = (0..<settings.slots).map {
      ConfigClient.leaseID(named: ["exec", settings.group, "slot", String($0)])
    }
    for slot in state.isBusy ? [] : slots.shuffled() {
      // Unlike a failed grant, this poll writes nothing to the cluster's log.
      guard try await client.lease(slot) == nil else { continue }
      let sentAt: ContinuousClock.Instant = .now
      guard try await client.grantLease(id: slot, seconds: ExecLimits.slotSeconds) else { continue }
      state.acquire(slot: slot, pauses: relevant, sentAt: sentAt)
      return
    }
    notice("waiting for a restart slot", reason: "other instances are restarting")
    throw ConsumerDecision.postpone(
      retryAfter: .milliseconds(Int.random(in: ExecLimits.slotPollMilliseconds)))
  }

  /// Throws a rejection if the rollout is paused. The renewal keeps it paused while any instance waits.
  private func checkPauses(_ ids: [Int64]) async throws {
    var existing: [Int64] = []
    for id in ids where try await client.renewLease(id) != nil { existing.append(id) }
    guard pauses.isStopped(by: existing) else { return }
    leave()
    let commands: [String] = existing.map { "configsync lease revoke \(String($0, radix: 16))" }
    throw rejection(
      "the rollout is paused because the program failed on these keys at another instance; commit a fix, "
        + "or resume it with '\(commands.joined(separator: "; "))'")
  }

  private func rejection(_ reason: String) -> ConsumerDecision {
    hasRejected = true
    return .reject(ConfigRejection(reason), retryAfter: ExecLimits.pausedPollPause)
  }

  /// Returns an id for each prefix. It is the same at all instances with that prefix's keys, whichever revision
  /// they read them at. It does not depend on the values, which may be secret.
  private func pauseIDs(for keys: ConfigKeys) async throws -> [Int64] {
    if let knownPauses, knownPauses.keys == keys { return knownPauses.ids }
    var ids: [Int64] = []
    for layer in keys.all {
      let revisions: [Int64] =
        try await client.items(in: .prefix(Array(layer.prefix.utf8)), at: keys.revision)
        .filter { layer.name(of: $0.key) != nil }.map(\.modRevision)
      let version: [String] = [layer.prefix, String(revisions.max() ?? 0), String(revisions.count)]
      ids.append(ConfigClient.leaseID(named: ["exec", settings.group, "pause"] + version))
    }
    knownPauses = (keys, ids)
    return ids
  }

  private func sendDueRequests() async {
    do {
      while let request: StaggerState.Request = state.nextRequest(at: .now) {
        let sentAt: ContinuousClock.Instant = .now
        var isFound: Bool = true
        switch request {
        case .grantPause(let id):
          _ = try await client.grantLease(id: id, seconds: ExecLimits.pauseSeconds)
        case .renewSlot(let id): isFound = try await client.renewLease(id) != nil
        case .releaseSlot(let id): try await client.revokeLease(id)
        }
        state.complete(request, sentAt: sentAt, isFound: isFound)
      }
      guard let keys: ConfigKeys = provenKeys.take() else { return }
      for pause in try await pauseIDs(for: keys) {
        guard try await client.lease(pause) != nil else { continue }
        try await client.revokeLease(pause)
        logger.notice("the program is ready with these keys, so their paused rollout is resumed")
      }
    } catch {
      notice("a request for staggered restarts failed", reason: "\(error)")
    }
  }

  /// Logs a message unless it repeats the last one.
  private func notice(_ message: String, reason: String) {
    guard exchange(&lastNotice, with: message) != message else { return }
    logger.notice("\(message)", metadata: ["group": "\(settings.group)", "reason": "\(reason)"])
  }
}
