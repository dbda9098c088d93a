import ConfigModel

/// The decisions about a service that polls over HTTP: which version it must have, and what its record says.
struct PollingInstance: Sendable {
  /// The headers by which a request acknowledges the last response.
  struct Verdict: Sendable {
    /// The last version that the service has received; nil at its start.
    var seen: String?
    /// The version that it runs; nil if it has accepted none.
    var using: String?
    var reason: String?
  }

  private var record: ConsumerRecord
  private(set) var canary: CanaryState
  private var mayBeCanary: Bool = false
  /// The last live version that was sent, which the service may acknowledge after the next change.
  private var sentLive: (tag: String, position: ConsumerRecord.Position)?
  private var sentCandidate: String?

  init(name: String, prefix: String, profile: CanaryProfile) {
    record = ConsumerRecord(instance: name, prefix: prefix)
    canary = CanaryState(profile: profile)
  }

  var report: ConsumerReport {
    var record: ConsumerRecord = record
    record.canary = mayBeCanary ? canary.profile : nil
    record.candidate = canary.report
    return ConsumerReport(
      records: [record], markers: canary.marker?.markers(of: record.instance) ?? [])
  }

  /// Notes that the store has the markers of the last report.
  mutating func confirmMarkers() {
    if let marker: CanaryState.Trial = canary.marker { canary.confirm(marker: marker) }
  }

  /// Takes a request's verdict, and returns the version that the service must have. The caller sends it unless the
  /// service has seen it.
  mutating func choose(from content: PrefixContent, after verdict: Verdict)
    -> Result<PrefixContent.Version, ConfigProblem>
  {
    mayBeCanary = content.staged != nil
    canary.observe(content.staged.map { [$0] } ?? [])
    if canary.overlay.isEmpty || canary.given == nil || verdict.seen != sentCandidate {
      takeLive(verdict, of: content)
    }
    if let candidate: PrefixContent.Version = takeCandidate(verdict, of: content) {
      return .success(candidate)
    }
    switch content.live {
    case .success(let live): sentLive = (live.tag, content.position)
    case .failure(let problem): reject(at: content.position, because: problem.message)
    }
    return content.live
  }

  /// Returns the candidate if the service must have it.
  private mutating func takeCandidate(_ verdict: Verdict, of content: PrefixContent)
    -> PrefixContent.Version?
  {
    guard !canary.overlay.isEmpty, let candidate = content.candidate else { return nil }
    let isAnswer: Bool = canary.given != nil && verdict.seen == sentCandidate
    canary.begin()
    switch candidate {
    case .failure(let problem): canary.reject(because: problem.message)
    case .success where isAnswer && verdict.using != verdict.seen:
      canary.reject(because: reason(in: verdict, for: content))
    case .success(let version):
      sentCandidate = version.tag
      if verdict.seen == version.tag, verdict.using == version.tag {
        canary.accept()
        accept(at: content.position)
      }
      return version
    }
    // A service that has the live version already won't get it again.
    takeLive(verdict, of: content)
    return nil
  }

  private mutating func takeLive(_ verdict: Verdict, of content: PrefixContent) {
    guard let seen: String = verdict.seen else { return }
    let isCurrent: Bool = seen == (try? content.live.get())?.tag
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

  private func reason(in verdict: Verdict, for content: PrefixContent) -> String {
    verdict.reason.map(content.redacting) ?? "the service gave no Configsync-Reason"
  }
}
