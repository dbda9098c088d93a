package import RecordModel

/// The status of a source, derived from its records.
package struct SourceStatus: Sendable {
  /// The last applied commit.
  package struct Head: Hashable, Sendable {
    package var commit: CommitID
    package var revision: Int64
  }

  package let name: String
  package private(set) var head: Head?
  /// The record of the head commit; nil if it is missing or corrupt.
  package private(set) var headRecord: CommitRecord?
  /// The reason why the source is not running normally; nil if it is.
  package private(set) var state: StateRecord?
  /// The running reconcilers, active and standby, sorted by name.
  package private(set) var reconcilers: [PresenceRecord] = []
  /// The record that the source has or had a reconciler; nil if it was only applied with `apply`.
  package private(set) var registration: RegistrationRecord?
  /// The reconciler's missing permission for type marks; nil if none is missing.
  package internal(set) var markDenial: MarkDenialRecord?
  /// The commits that the reconciler has seen, and that have no record of their own.
  package private(set) var progress = SourceProgress()
  /// The change of scope that the source has yet to apply. `RecordReader.status(of:)` doesn't read it.
  package var pendingScope: ScopeChangeRecord?
  /// The first keys that the source has delegated or released, and that no other source has taken over.
  package var unclaimed: [String] = []
  package private(set) var rollouts: SourceRollouts
  /// The hold of an emergency restore, while the live keys are not those of `head`.
  package private(set) var emergency: EmergencyHold?
  package private(set) var mode: SourceMode = .following
  /// The commit to show as live, with its record; nil if that is missing or corrupt.
  package internal(set) var live: AppliedCommit?
  /// See `CommitRecord.files`.
  private let amendment: CommitRecord?
  /// Nil unless the source has yet to catch up after a restore.
  package private(set) var restore: RestorePhase?
  private var origin = StoreOrigin()
  private(set) var decision: SuspensionRecord?
  private var leaseHolder: String?
  /// The revision of the latest suspension or resumption; 0 if there is none.
  package private(set) var suspensionRevision: Int64 = 0
  /// Commits that were refused after the head was applied and that were neither rejected by an operator
  /// nor removed from the branch, latest first.
  package private(set) var openRefusals: [RefusedCommit] = []

  /// Derives the status. Records that don't affect it may be included or omitted.
  ///
  /// - Returns: nil if the source has no applied commit, refusal, state or reconciler.
  package init?(name: String, records: [SourceRecord], amendment: CommitRecord? = nil) {
    self.amendment = amendment
    self.name = name
    rollouts = SourceRollouts(of: name)
    var suspension: SuspensionRecord?
    var rejected: Set<CommitID> = []
    for record in records {
      switch record.content {
      case .head(let commit): head = Head(commit: commit, revision: record.revision)
      case .lease(let holder): leaseHolder = holder
      case .presence(let found): reconcilers.append(found)
      case .registration(let found): registration = found
      case .state(let found): state = found.kind == .running ? nil : found
      case .suspension(let found):
        suspension = found
        suspensionRevision = record.revision
      case .rejection(let commit, _): rejected.insert(commit)
      case .access, .commit, .correction, .refusal, .ring: break
      }
    }

    decision = suspension
    emergency = suspension?.hold(since: baseRevision)
    mode = SourceMode(
      decision: suspension, revision: suspensionRevision, baseRevision: baseRevision)
    let applied: AppliedCommit? = records.compactMap(AppliedCommit.init).first {
      $0.record.facts.commit == head?.commit
    }
    headRecord = applied?.record.withScope(of: amendment)
    if liveCommit == head?.commit { live = applied }
    // A suspension takes effect immediately, but the state record only changes when a reconciler runs.
    if let suspension, suspension.isSuspended {
      let obstacle: String? = state?.kind == .suspended && emergency != nil ? state?.obstacle : nil
      state = suspension.state
      state?.obstacle = obstacle
    } else if suspension != nil, state?.kind == .suspended {
      state = nil
    }
    // Only a reconciler would clear the state of a repository that it could not read.
    if let retirement = registration?.retirement, let found = state, found.kind == .stale,
      found.since <= retirement.time
    {
      state = nil
    }
    reconcilers.sort { $0.instance < $1.instance }
    let refusals: [RefusedCommit] = records.compactMap(RefusedCommit.init)
    let hasReconciler: Bool = registration != nil || !reconcilers.isEmpty
    guard head != nil || state != nil || !refusals.isEmpty || hasReconciler else { return nil }
    let settled: Int64 = max(
      applied?.revision ?? head?.revision ?? 0, activeReconciler?.withdrawnThrough ?? 0)
    openRefusals = refusals.filter {
      $0.revision > settled && !rejected.contains($0.record.facts.commit)
    }.sorted { $0.revision > $1.revision }

  }

  /// The commit to show as live. It is never one that a rollback has just undone.
  package var liveCommit: CommitID? {
    liveFiles?.rollbacks.last.flatMap { $0.commit ?? emergency?.commit ?? liveFiles?.latestCommit }
      ?? head?.commit
  }

  /// The latest revision at which the keys were those of the head alone.
  package var baseRevision: Int64 { amendment?.baseRevision ?? head?.revision ?? 0 }

  /// The files that the live keys come from; nil before the first commit.
  package var liveFiles: LiveFiles? {
    head.map {
      LiveFiles(head: $0.commit, revision: $0.revision, amendment: amendment, hold: emergency)
    }
  }

  /// The rollout in progress, or the last one if it has failed; nil if there is neither.
  package var rollout: RolloutStatus? { rollouts.current }

  /// True if the source has a rollout record that this version can't decode.
  package var isRolloutUnreadable: Bool { rollouts.unreadableKey != nil }

  mutating func add(_ found: SourceProgress) { progress = found.following(head?.commit) }

  /// The commits that are neither live nor refused, oldest first.
  package var waitingCommits: [SourceProgress.WaitingCommit] {
    progress.waiting.filter { !$0.isRefused }
  }

  /// Adds the rollouts, and closes the refusals that a staged or queued commit fixes.
  mutating func add(_ found: SourceRollouts, refusals: [RefusedCommit]) {
    rollouts = found
    if hasLostReconciler { rollouts.current?.markUnattended() }
    guard let open: Set<CommitID> = rollout?.unresolved(among: refusals) else { return }
    openRefusals.removeAll { !open.contains($0.record.facts.commit) }
  }

  /// Returns the status with its rollout stalled if nothing renews the rollout's lease; otherwise nil. An
  /// interrupted `apply` leaves such a rollout behind, and no reconciler is missed then.
  ///
  /// - Parameter secondsSinceRenewal: returns nil if a lease has expired. It is rarely called.
  package func ifRolloutIsAbandoned(secondsSinceRenewal: (_ lease: Int64) async throws -> Int64?)
    async rethrows -> SourceStatus?
  {
    guard reconciler == nil, let rollout, !rollout.isUnhealthy, let lease = rollout.record.lease,
      try await secondsSinceRenewal(lease) == nil
    else { return nil }
    var status: SourceStatus = self
    status.rollouts.current?.markUnattended()
    return status
  }

  /// Returns the status as suspended if the source has had no commit or decision since a restore.
  ///
  /// The next run of a reconciler records that suspension. Until then, all records describe the time of
  /// the backup, including those of reconcilers that have stopped since.
  ///
  /// - Parameters:
  ///   - origin: the store's origin.
  ///   - now: seconds since 1970.
  package func afterRestore(in origin: StoreOrigin, now: Int64) -> SourceStatus {
    var status: SourceStatus = self
    status.origin = origin
    status.restore = RestorePhase(
      in: origin, head: amendment ?? headRecord, headRevision: head?.revision ?? 0,
      baseRevision: baseRevision, decision: decision, decisionRevision: suspensionRevision)
    guard status.restore == .unrecorded else { return status }
    let time: String = timestamp(secondsSince1970: now)
    status.state = SuspensionRecord.afterRestore(of: name, at: time).state
    if mode == .suspended, let state {
      status.state?.message += ". It was already suspended " + state.message
    }
    return status
  }

  /// Returns a suspension or resumption that keeps an unfinished restore on record.
  ///
  /// - Precondition: the status is a result of `afterRestore`.
  package func carryingRestore(into next: SuspensionRecord) -> SuspensionRecord {
    var record: SuspensionRecord = next
    record.carry(restore, from: decision, in: origin)
    return record
  }

  /// Returns a refusal for output. Once it is repaired, its lines may have the plaintext of what is now a secret.
  package func redacting(_ refusal: RefusalRecord, at revision: Int64) -> RefusalRecord {
    guard let head, head.revision > revision, headRecord?.secrets != nil else { return refusal }
    var redacted: RefusalRecord = refusal
    for index in redacted.findings.indices { redacted.findings[index].lines = nil }
    return redacted
  }

  /// The URL or path that the source's reconciler polls, without credentials.
  package var repository: String? { registration?.repository }

  /// True if the source's reconciler is `configsync dev`, which says nothing about any remote.
  package var followsCheckout: Bool { registration?.checkout != nil }

  package var scope: SourceScope { headRecord?.scope ?? .whole }

  package var branch: String? { registration?.branch ?? headRecord?.branch }

  /// The name of the active reconciler; nil if there is none.
  package var reconciler: String? {
    if let activeReconciler { return activeReconciler.instance }
    // A standby that takes over holds the lease before its presence record says so. The registered reconciler
    // is gone once its presence record is, even if a long `--lease-ttl` keeps its lease.
    return leaseHolder == registration?.instance ? nil : leaseHolder
  }

  /// True if the source had a reconciler that was not retired, and none is active.
  package var hasLostReconciler: Bool {
    let expectsOne: Bool =
      registration != nil || !reconcilers.isEmpty && name != PresenceRecord.unnamedSource
    return expectsOne && reconciler == nil && registration?.retirement == nil
  }

  private var activeReconciler: PresenceRecord? {
    let active: [PresenceRecord] = reconcilers.filter(\.isActive)
    return active.first { $0.instance == leaseHolder } ?? active.first
  }

  /// Returns the time of the last successful poll of Git; nil if it is unknown.
  ///
  /// - Parameters:
  ///   - now: seconds since 1970.
  ///   - secondsSinceRenewal: returns the time since a lease was renewed; nil if it has expired.
  package func lastPoll(
    now: Int64, secondsSinceRenewal: (_ lease: Int64) async throws -> Int64?
  ) async rethrows -> String? {
    // A reconciler whose runs fail still polls.
    if let active = activeReconciler, let lease = active.pollLease,
      active.failure == nil || active.failure?.kind == .run
    {
      return try await secondsSinceRenewal(lease).map { timestamp(secondsSince1970: now - $0) }
    }
    return reconcilers.compactMap(\.failure?.lastPoll).max()
  }
}

extension SuspensionRecord {
  fileprivate var state: StateRecord { StateRecord(.suspended, "by \(by): \(reason)", since: time) }
}
