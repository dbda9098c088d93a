import NIOConcurrencyHelpers
import RecordModel

/// The steps of a consumer that is a canary.
extension Consumer {
  /// True from the first offer of a candidate until the return to the live keys.
  var hasCandidate: Bool { trial.withLockedValue { $0.offered != nil } }

  /// Gives the service the candidate, or takes it back, as the latest reading requires.
  func advanceTrial() async {
    let before: RecordPublisher.Publication = publication
    trial.withLockedValue { $0.advance(to: .now) }
    guard let live: ConfigKeys = trial.withLockedValue({ $0.reading?.keys }) else { return }
    if let keys: ConfigKeys = trial.withLockedValue({ $0.candidate }) {
      let isRefresh: Bool = state.withLockedValue { $0.takeRefresh() }
      if isRefresh || trial.withLockedValue({ $0.isDue(keys, at: .now) }) {
        await offer(candidate: keys)
      }
      if isInUse(keys), trial.withLockedValue({ $0.canary?.report?.verdict == .accepted }) {
        state.withLockedValue { $0.accept(belowCandidate: live, at: now) }
      }
    }
    guard !Task.isCancelled else { return }
    // A rejection must not wait for the return, which can take as long as a restart.
    if before != publication { publish() }
    guard hasCandidate, trial.withLockedValue({ $0.canary?.overlay.isEmpty == true }) else {
      return
    }
    await returnToLiveKeys(live)
    publish()
  }

  /// Starts a service directly on the candidate if it is selected. That tests its startup, a job runs only once, and a
  /// service that fails on the live keys gets its fix.
  ///
  /// - Returns: false if the service has yet to be offered the live keys.
  func startOnCandidate(_ client: ConfigClient) async -> Bool {
    let reader = PrefixReader(client: client, settings: settings)
    // After any failure, the service starts on the live keys.
    guard await reader.isSelected(), let reading: PrefixReader.Reading = try? await reader.load(),
      !reading.keys.isStale
    else { return false }
    trial.withLockedValue { trial in
      trial.canary?.noteStart()
      trial.observe(reading)
    }
    publish()
    await awaitMarker(client)
    guard trial.withLockedValue({ $0.candidate != nil }) else { return false }
    await advanceTrial()
    publish()
    return hasCandidate || state.withLockedValue { $0.record.accepted != nil }
  }

  private func awaitMarker(_ client: ConfigClient) async {
    await withDiscardingTaskGroup { group in
      // A library publishes its records only once it runs.
      if case .value = kind {
        group.addTask { await self.publisher?.sendMarkers(client, marked: self.confirm) }
      }
      let deadline: ContinuousClock.Instant = .now + ConsumerLimits.markerTime
      while trial.withLockedValue({ $0.canary?.marker != nil && $0.candidate == nil }),
        .now < deadline
      {
        guard (try? await Task.sleep(for: ConsumerLimits.markerTime / 100)) != nil else { break }
      }
      group.cancelAll()
    }
  }

  /// Stops waiting for the verdict on a candidate that a reading no longer has, unless it was promoted.
  func interruptIfWithdrawn(by reading: PrefixReader.Reading) {
    guard case .program(let withdrawn, _) = kind, reading.staged?.isSelected != true,
      let offered: ConfigKeys = trial.withLockedValue({ $0.offered }),
      !offered.hasValues(of: reading.keys)
    else { return }
    withdrawn()
  }

  /// Removes a candidate from the files before the consumer exits, even if the task is cancelled.
  func restoreLiveFiles() async {
    guard case .files = kind, trial.withLockedValue({ $0.canary?.given != nil }),
      let live: ConfigKeys = trial.withLockedValue({ $0.reading?.keys })
    else { return }
    // A task of its own does not inherit the cancellation.
    await Task { await self.returnToLiveKeys(live) }.value
  }

  /// Gives the service its last live keys if it still has a candidate after rejecting the latest ones.
  func fallBackFromCandidate() async {
    let last: ConfigKeys? = trial.withLockedValue {
      $0.accepted?.isCandidate == true || $0.canary?.given != nil ? $0.acceptedLive : nil
    }
    // The rejection of the latest keys is reported whether or not this succeeds.
    guard let last, (try? await deliver(last)) != nil else { return }
    trial.withLockedValue { $0.fallBack() }
  }

  /// Returns true if the service has accepted these values last.
  func isInUse(_ keys: ConfigKeys) -> Bool {
    trial.withLockedValue { $0.accepted?.hasValues(of: keys) == true }
  }

  /// Calls the function, unless it would only replace a value by an equal one.
  func deliver(_ keys: ConfigKeys) async throws {
    if case .value = kind, isInUse(keys) { return }
    try await use(marked(keys), .cluster)
  }

  private func offer(candidate keys: ConfigKeys) async {
    let commit: CommitID? = trial.withLockedValue { $0.canary?.trial?.selection.commit }
    trial.withLockedValue { $0.begin(keys) }
    state.withLockedValue { $0.retryTime = nil }
    do {
      let isRepeated: Bool = isInUse(keys)
      try await deliver(keys)
      trial.withLockedValue { $0.accept(keys) }
      if !isRepeated { monitor.applied(keys, ofCandidate: commit) }
    } catch ConsumerDecision.postpone(let pause) {
      trial.withLockedValue { $0.postpone(until: pause.map { .now + $0 }) }
    } catch {
      guard !Task.isCancelled else { return }
      var cause: any Error = error
      if case ConsumerDecision.reject(let rejection, _) = error { cause = rejection }
      let reason: ConfigRejection = ConfigRejection(cause, about: marked(keys))
      trial.withLockedValue { $0.canary?.reject(because: "\(reason)") }
      monitor.raise(.rejected(revision: keys.revision, reason: reason, cause: cause), about: commit)
    }
  }

  private func returnToLiveKeys(_ live: ConfigKeys) async {
    monitor.leftCandidate(isLive: trial.withLockedValue { $0.offered?.hasValues(of: live) == true })
    trial.withLockedValue { $0.leave() }
    _ = state.withLockedValue { $0.receive(live) }
    await offer(live)
    if case .program(_, let returned) = kind { returned() }
  }
}
