import Checkout
package import RecordModel
package import Records

/// An operator's access to the key through which a source's reconciler takes rollout decisions.
package protocol DecisionChannel {
  var source: String { get }
  /// Returns a reader of the current records.
  func records() async throws -> RecordReader
  /// Writes a decision, or deletes the stored one, if the key is still at `revision`.
  ///
  /// - Returns: the revision of the write; nil if the key has changed.
  func store(_ decision: RolloutDecision?, over revision: Int64) async throws -> Int64?
  /// Returns a version of the decision after a revision; nil if none is written in time. The default polls.
  func version(after revision: Int64, until end: ContinuousClock.Instant) async throws
    -> RolloutDecision?
}

extension DecisionChannel {
  private static var pollInterval: Duration { .milliseconds(100) }

  /// Writes a decision, and returns once the reconciler has carried it out.
  ///
  /// - Throws: `OperationError` if the reconciler refuses it or does not respond.
  @discardableResult
  package func submit(_ request: RolloutDecision, within timeout: Duration) async throws
    -> RolloutDecision
  {
    let deadline: ContinuousClock.Instant = .now + timeout
    let revision: Int64 = try await write(request, until: deadline)
    var next: RolloutDecision? = try await version(after: revision, until: deadline)
    if next == nil {
      // An approval or skip must not promote a commit hours later. A late abort or retry is safe.
      guard [.approve, .skip].contains(request.action) else {
        throw OperationError(
          .unknown,
          "no reconciler responded in time; the \(request.action.rawValue) stays pending for the next 'configsync run' or 'apply'"
        )
      }
      if try await store(nil, over: revision) != nil {
        if try await isAcceptedSkip(request) { return request }
        throw OperationError(
          .unknown,
          "no reconciler responded in time; nothing was changed. 'configsync status' shows whether one is running"
        )
      }
      // The reconciler has responded at the last moment.
      next = try await version(after: revision, until: .now + timeout)
    }
    guard let next, next.action == request.action, next.commit == request.commit, next.answer != nil
    else {
      throw OperationError(
        .unknown,
        "the request was replaced before the reconciler responded: see 'configsync rollout status'")
    }
    if next.answer == .refused {
      throw OperationError(.refused, next.refusal ?? "the reconciler refused the request")
    }
    return next
  }

  package func version(after revision: Int64, until end: ContinuousClock.Instant) async throws
    -> RolloutDecision?
  {
    repeat {
      try await Task.sleep(for: Self.pollInterval)
      if case let found = try await stored(), found.revision > revision { return found.decision }
    } while .now < end
    return nil
  }

  /// Writes a decision as soon as no other operator's is pending, and returns the revision.
  private func write(_ request: RolloutDecision, until deadline: ContinuousClock.Instant)
    async throws -> Int64
  {
    var obstacle: String = "other operators keep changing the rollout"
    repeat {
      let found: (decision: RolloutDecision?, revision: Int64) = try await stored()
      if let other: RolloutDecision = found.decision, try await isPending(other),
        other.action == .abort || other.by != request.by && request.action != .abort
      {
        obstacle =
          "no reconciler has responded to the request by \(other.by) to \(other.action.rawValue) \(other.commit.short)"
      } else if let revision: Int64 = try await store(request, over: found.revision) {
        return revision
      }
      try await Task.sleep(for: Self.pollInterval)
    } while .now < deadline
    throw OperationError(.unknown, "\(obstacle); nothing was changed")
  }

  /// A corrupt decision counts as none.
  private func stored() async throws -> (decision: RolloutDecision?, revision: Int64) {
    let record: StoredRecord? = try await records().all(
      matching: RecordQuery(key: ReservedKeys.decision(of: source))
    ).first
    return (record.flatMap { try? ReservedKeys.decode(from: $0.value) }, record?.modRevision ?? 0)
  }

  private func isPending(_ decision: RolloutDecision) async throws -> Bool {
    guard decision.answer == nil, decision.action.isForMonitor else {
      return decision.answer == nil
    }
    let record: RolloutRecord? = try await records().rollouts(of: source).current?.record
    return record?.attempt == decision.attempt && record?.phase != .failed
  }

  /// The reconciler responds to a skip only once the commit is live, so it may have accepted one that was cancelled.
  private func isAcceptedSkip(_ request: RolloutDecision) async throws -> Bool {
    guard request.action == .skip else { return false }
    let outcome: SourceOutcome = try await records().outcome(of: request.commit.text, in: source)
    guard case .staged(let rollout) = outcome else { return outcome.appliedRevision != nil }
    return rollout.record.skip.map { ($0.commit, $0.time) == (request.commit, request.time) }
      == true
  }
}
