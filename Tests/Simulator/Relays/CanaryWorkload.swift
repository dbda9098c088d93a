import RecordModel
import RelayCore

/// A canary that polls the real `PollTable` of two relays. It changes relays and they restart, until it meets its fate.
struct CanaryWorkload {
  enum Fate: CaseIterable {
    case exits, reportsFailure, rejectsAndExits, isKilled, restarts, freezes
  }

  private struct Content: PollContent {
    struct Version: Identifiable, Sendable { var id: String }

    let position = ConsumerRecord.Position(revision: 2, keys: 1, since: "")
    let live: Result<Version, RelayViolation> = .success(Version(id: "live"))
    let candidate: Result<Version, RelayViolation>? = .success(Version(id: "candidate"))
    let siblings: [CanaryState.Prefix] = []
    let hasSecrets: Bool = false
    var rollCall: Int = 1

    var staged: CanaryState.Prefix? {
      var selection: Selection? = CommitID(String(repeating: "1", count: 40)).map {
        Selection(
          source: "acme", attempt: 1, commit: $0, step: 1,
          entries: [.init(labels: [:], threshold: .max)], ttlSeconds: 300)
      }
      selection?.rollCall = rollCall
      return CanaryState.Prefix(name: "/a/", selection: selection, changes: .readable)
    }

    func redacting(_ reason: String) -> String { reason }
  }

  private struct Relay {
    var table = PollTable(lifetime: .seconds(CanaryWorkload.lifetime), capacity: 100)
    var reports = ReportTable()

    var summary: ConsumerReport {
      reports.summary(by: RelayRecord(name: "relay", prefixes: ["/a/"], labels: [:])) { _ in nil }
    }

    var markedProcesses: [Int64] { summary.markers.flatMap { $0.canaries ?? [] }.map(\.id) }
  }

  private static let lifetime: Int = 9

  private var random: SeededRandom
  private let fate: Fate
  private var relay = Relay()
  private var other = Relay()
  private var content = Content()
  private var now: Duration = .zero
  private var number: UInt64 = 0
  private var waiting: (request: PollTable.Request, since: Duration)?
  private var verdict = PollingInstance.Verdict()
  /// The ID in the candidate's ETag.
  private var process: Int64?
  /// The roll call at the time of the last request.
  private var answeredRollCall: Int = 0

  init(seed: UInt64, fate: Fate) {
    random = SeededRandom(seed: seed, purpose: "canary that \(fate)")
    self.fate = fate
  }

  mutating func run() throws {
    while process == nil {
      guard now < .seconds(10) else {
        throw RelayViolation(5, "a selected instance gets no candidate")
      }
      try passSecond(isRunning: true)
    }
    for _ in 0..<(fate == .rejectsAndExits ? 0 : random.number(in: 0...30)) {
      if random.happens(permille: 200) {
        if random.happens(permille: 500) {
          relay = Relay()
        } else {
          other = exchange(&relay, with: other)
        }
        waiting = nil
      }
      try passSecond(isRunning: true)
    }
    try meetFate()
    let isStopped: Bool = fate != .freezes && random.happens(permille: 500)
    for _ in 0..<(isStopped ? random.number(in: 0...3) : 2 * Self.lifetime) {
      try passSecond(isRunning: false)
    }
    if isStopped {
      relay.table.close(openRequests: [], reports: &relay.reports, at: now)
    } else if !relay.reports.ownRecords.isEmpty {
      throw RelayViolation(8, "a canary that \(fate) keeps its record")
    }
    guard relay.markedProcesses.contains(process ?? 0) == (fate != .exits) else {
      throw RelayViolation(8, "a canary that \(fate) is reported as the opposite")
    }
  }

  private mutating func meetFate() throws {
    if fate != .freezes { waiting = nil }
    switch fate {
    case .isKilled, .freezes: break
    case .restarts:
      verdict = PollingInstance.Verdict()
      _ = try relay.table.choose(
        from: content, for: makeRequest(), reports: &relay.reports, confirmed: 0, at: now)
    case .exits, .reportsFailure, .rejectsAndExits:
      if fate == .rejectsAndExits {
        verdict = .init(seen: "candidate", using: "live", reason: "too large")
      }
      relay.table.leave(
        after: makeRequest(), from: content, as: fate == .reportsFailure ? .crash : .exit,
        reports: &relay.reports, at: now)
      let last: ConsumerRecord? = relay.summary.departures?.last?.records?.first
      guard (last?.candidate?.hasFailed == true) == (fate == .rejectsAndExits) else {
        throw RelayViolation(8, "the rejection in a canary's last request is lost")
      }
    }
  }

  private mutating func makeRequest() -> PollTable.Request {
    number += 1
    answeredRollCall = content.rollCall
    return PollTable.Request(
      from: .init(user: "", subject: "/a/", instance: "api-1"), number: number,
      profile: CanaryProfile(
        name: "api-1", draw: Draw(1), labels: [:], leaseSeconds: Self.lifetime),
      verdict: verdict,
      process: verdict.seen == nil ? nil : process, unusedProcess: Int64(number))
  }

  private mutating func passSecond(isRunning: Bool) throws {
    now += .seconds(1)
    if random.happens(permille: 200) { content.rollCall += 1 }
    if isRunning, waiting == nil { waiting = (makeRequest(), now) }
    try wakeRequest()
    relay.table.forgetSilentInstances(at: now)
    relay.reports.expire(at: now)
    other.reports.expire(at: now)
    if relay.reports.ownRecords.contains(where: { $0.candidate?.rollCall ?? 0 > answeredRollCall })
    {
      throw RelayViolation(8, "a relay answers a roll call for a canary")
    }
  }

  private mutating func wakeRequest() throws {
    guard let (request, since) = waiting else { return }
    let confirmed: UInt64 = relay.reports.version
    let (result, terms) = try relay.table.choose(
      from: content, for: request, reports: &relay.reports, confirmed: confirmed, at: now)
    let version: String = try result.get().id
    guard (version == "candidate") == (terms.candidate != nil) else {
      throw RelayViolation(8, "a candidate can't be told from a live version")
    }
    guard process == nil || process == terms.candidate?.process else {
      throw RelayViolation(8, "a running canary loses its candidate or its identity")
    }
    guard version != verdict.seen || now - since >= terms.longestWait ?? .seconds(300) else {
      return
    }
    waiting = nil
    verdict = .init(seen: version, using: version)
    process = terms.candidate?.process
  }
}
