import RecordModel

/// The decisions about a service that polls over HTTP: which version it must have, and what its record says.
package struct PollingInstance: Sendable {
  /// The headers by which a request acknowledges the last response.
  package struct Verdict: Sendable {
    /// The last version that the service has received; nil at its start.
    package var seen: String?
    /// The version that it runs; nil if it has accepted none.
    package var using: String?
    package var reason: String?

    package init(seen: String? = nil, using: String? = nil, reason: String? = nil) {
      self.seen = seen
      self.using = using
      self.reason = reason
    }
  }

  private var record: ConsumerRecord
  private(set) var canary: CanaryState
  private var mayBeCanary: Bool = false
  /// The last live version that was sent, which the service may acknowledge after the next change.
  private var sentLive: (tag: String, position: ConsumerRecord.Position)?
  private(set) var sentCandidate: String?
  /// The candidate that was the service's first version, until it is rejected or goes live.
  private var firstCandidate: String?
  private var hasSentSecrets: Bool = false
  /// The roll call at the arrival of the last request. A request that was already waiting proves no life.
  private var rollCall: Int?

  /// - Parameter prefix: a prefix with a final slash, or a single key.
  init(name: String, prefix: String, profile: CanaryProfile) {
    let isKey: Bool = prefix.utf8.last != UInt8(ascii: "/")
    record = ConsumerRecord(instance: name, prefix: isKey ? prefix + "/" : prefix)
    record.key = isKey ? prefix : nil
    record.isLibrary = true
    canary = CanaryState(profile: profile)
  }

  /// True if the relay knows which live keys the service has had last.
  var hasKnownKeys: Bool { (record.rejected ?? record.accepted)?.revision ?? 0 > 0 }

  var hasAcceptedKeys: Bool { record.accepted != nil }
  /// True if a server has started the process.
  var isWorker: Bool { record.process?.isWorker == true }

  /// - Parameter id: the ID for a worker that names only its parent.
  mutating func adopt(_ traits: InstanceTraits, id: Int64) {
    record.program = ProgramTag(declared: traits.program, isJob: traits.isJob)
    record.programName = traits.program
    record.isJob = traits.isJob ? true : nil
    record.isInTerminal = traits.isInTerminal ? true : nil
    record.certificateExpiry = traits.certificateExpiry
    record.outcome = traits.outcome
    let hasParent: Bool = traits.parent != nil && traits.parent != record.instance
    record.process = traits.process ?? (hasParent ? ProcessIdentity(id: id, isWorker: true) : nil)
  }

  var report: ConsumerReport {
    var record: ConsumerRecord = record
    record.canary = mayBeCanary ? canary.profile : nil
    record.candidate = canary.report
    record.candidate?.rollCall = rollCall
    if firstCandidate == nil { record.startedOn = nil }
    let markers: [TrialMarker] = canary.marker?.markers(of: record.instance) ?? []
    return ConsumerReport(records: [record], markers: markers.filter { $0.prefix == record.prefix })
  }

  /// True if the instance must make a new request to answer a roll call.
  var owesRollCall: Bool {
    canary.given != nil && canary.trial != nil && canary.trial?.selection.rollCall != rollCall
  }

  /// Forgets all revisions, which are of another history after a restore.
  mutating func noteRestore() {
    record.accepted?.revision = 0
    record.rejected?.revision = 0
    sentLive = nil
  }

  /// Notes that the store has the markers of the last report.
  mutating func confirmMarkers() {
    if let marker: CanaryState.Trial = canary.marker { canary.confirm(marker: marker) }
  }

  /// Takes a request's verdict, and returns the version that the service must have. The caller sends it unless the
  /// service has seen it.
  mutating func choose<Content: PollContent>(
    from content: Content, for request: PollTable.Request, isNew isNewRequest: Bool,
    at now: Duration
  ) -> Result<Content.Version, Content.Problem> {
    let verdict: Verdict = request.verdict
    mayBeCanary = content.staged != nil
    canary.observe(content.stagedPrefixes)
    if isNewRequest { rollCall = canary.trial?.selection.rollCall }
    hasSentSecrets = hasSentSecrets || content.hasSecrets
    if firstCandidate == (try? content.live.get())?.id { firstCandidate = nil }
    if verdict.seen == nil, request.isOnline { startTrial() }
    resumeTrial(verdict, of: content)
    if canary.overlay.isEmpty || canary.given == nil || verdict.seen != sentCandidate {
      takeLive(verdict, of: content)
    }
    canary.advance(to: now)
    if let candidate: Content.Version = takeCandidate(verdict, of: content) {
      return .success(candidate)
    }
    switch content.live {
    case .success(let live):
      sentLive = (live.id, content.position)
      // A job sends no further request until its exit.
      if record.isJob == true, verdict.seen == nil { accept(at: content.position) }
    case .failure(let problem): reject(at: content.position, because: problem.description)
    }
    return content.live
  }

  /// Lets a new process of a canary start on the candidate. A start can't wait for the store to confirm the marker.
  private mutating func startTrial() {
    guard canary.trial != nil else { return }
    canary.noteStart()
    confirmMarkers()
  }

  /// Continues a trial that began at another relay, or before this one restarted.
  private mutating func resumeTrial(_ verdict: Verdict, of content: some PollContent) {
    guard canary.given == nil, canary.trial != nil, let seen: String = verdict.seen,
      seen == (try? content.candidate?.get())?.id, seen != (try? content.live.get())?.id
    else { return }
    accept(at: content.position)
    canary.noteLive(.accepted)
    confirmMarkers()
    canary.begin()
    sentCandidate = seen
  }

  /// Returns the candidate if the service must have it.
  private mutating func takeCandidate<Content: PollContent>(_ verdict: Verdict, of content: Content)
    -> Content.Version?
  {
    guard !canary.overlay.isEmpty, let candidate = content.candidate else { return nil }
    let isAnswer: Bool = canary.given != nil && verdict.seen == sentCandidate
    canary.begin()
    switch candidate {
    case .failure(let problem): canary.reject(because: problem.description)
    case .success where isAnswer && verdict.using != verdict.seen:
      canary.reject(because: reason(in: verdict, for: content))
      firstCandidate = nil
    case .success(let version):
      if verdict.seen == nil {
        firstCandidate = version.id
        record.startedOn = canary.report?.staged
      }
      sentCandidate = version.id
      if verdict.seen == version.id, verdict.using == version.id {
        canary.accept()
        accept(at: content.position)
      }
      return version
    }
    // A service that has the live version already won't get it again.
    takeLive(verdict, of: content)
    return nil
  }

  private mutating func takeLive(_ verdict: Verdict, of content: some PollContent) {
    guard let seen: String = verdict.seen else { return }
    let isCurrent: Bool = seen == (try? content.live.get())?.id
    let position: ConsumerRecord.Position? =
      isCurrent ? content.position : seen == sentLive?.tag ? sentLive?.position : nil
    if verdict.using != nil, record.accepted == nil {
      // The service runs a version from before this relay knew it.
      record.accepted = ConsumerRecord.Position(revision: 0, keys: 0, since: content.position.since)
    }
    guard let position else { return }
    if verdict.using == seen {
      accept(at: position)
    } else {
      reject(at: position, because: reason(in: verdict, for: content))
    }
    canary.noteLive(verdict.using == seen ? .accepted : .rejected)
  }

  private mutating func accept(at position: ConsumerRecord.Position) {
    record.accepted = position
    record.rejected = nil
    record.reason = nil
  }

  private mutating func reject(at position: ConsumerRecord.Position, because reason: String) {
    record.rejected = position
    record.reason = reason
  }

  private func reason(in verdict: Verdict, for content: some PollContent) -> String {
    guard let reason: String = verdict.reason else {
      return "the service gave no Configsync-Reason"
    }
    let isKnown: Bool = [content.live, content.candidate].contains {
      (try? $0?.get())?.id == verdict.seen
    }
    return isKnown || !hasSentSecrets
      ? content.redacting(reason) : "the reason is omitted, since it may quote an earlier secret"
  }
}
