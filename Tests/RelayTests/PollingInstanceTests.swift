import ConfigSyncClient
import RecordModel
import Store
import Testing

@testable import Relay
@testable import RelayCore

struct PollingInstanceTests {
  private let store: ReplicaFixture = ReplicaFixture([
    "/app/size": "1", "/app/password": "hush-live",
  ])
  private var instance: PollingInstance = PollingInstance(
    name: "api-1", prefix: "/app/",
    profile: CanaryProfile(name: "api-1", labels: [:], leaseSeconds: 30))
  private var verdict: PollingInstance.Verdict = PollingInstance.Verdict()
  private var now: Duration = .zero
  private var isOnline: Bool = true

  private var record: ConsumerRecord { instance.report.records[0] }

  /// Polls as a service does, and returns the size that it has received; nil if the request would wait.
  @discardableResult
  private mutating func poll(rejecting reason: String? = nil) throws -> String? {
    var request = PollTable.Request(
      from: .init(user: "", subject: "/app/", instance: "api-1"), number: 1,
      profile: instance.canary.profile, verdict: verdict, process: nil, unusedProcess: 1)
    request.isOnline = isOnline
    let version: PrefixContent.Version = try instance.choose(
      from: store.content, for: request, isNew: true, at: now
    ).get()
    guard version.tag != verdict.seen else { return nil }
    verdict = .init(
      seen: version.tag, using: reason == nil ? version.tag : verdict.using, reason: reason)
    return version.keys["size"].map { String(decoding: $0, as: UTF8.self) }
  }

  private mutating func startTrial(rejecting reason: String? = nil) throws {
    try poll()
    try store.stage(["/app/size": "+2", "/app/password": "+hush-next"])
    #expect(try poll() == nil, "the marker must be in the store first")
    #expect(instance.report.markers.count == 1)
    instance.confirmMarkers()
    #expect(try poll(rejecting: reason) == "2")
  }

  @Test mutating func onlyTheNextRequestAcceptsAVersion() throws {
    #expect(try poll() == "1")
    #expect(record.accepted == nil)
    // The keys change again before the acknowledgement arrives.
    store.commit(["/app/size": "2"])
    #expect(try poll(rejecting: "too large") == "2")
    #expect(record.accepted?.revision == 2)
    #expect(try poll() == nil)
    #expect([record.accepted?.revision, record.rejected?.revision] == [2, 3])
    #expect(record.reason == "too large")
    store.commit(["/app/size": "1"])
    #expect(try poll() == "1")
    try poll()
    #expect([record.accepted?.revision, record.rejected?.revision] == [4, nil])
  }

  @Test mutating func aRejectedCandidateIsReplacedByTheLiveVersionAndRetriedOnce() throws {
    try startTrial(rejecting: "busy")
    #expect(try poll() == "1")
    #expect(try poll() == nil)
    #expect(record.candidate?.verdict == .pending && instance.report.markers == [])
    now += CanaryState.retryPause
    #expect(try poll() == nil)
    instance.confirmMarkers()
    #expect(try poll(rejecting: "hush-next is no better than hush-live") == "2")
    #expect(try poll() == "1")
    #expect(try poll() == nil)
    now += CanaryState.retryPause
    #expect(record.candidate?.verdict == .rejected)
    #expect(record.candidate?.reason?.contains("hush") == false)
    #expect(record.rejected == nil)
    #expect(try poll() == nil)
    #expect(instance.report.markers == [])
  }

  @Test(arguments: [true, false])
  mutating func aCanaryStartsOnTheCandidateUnlessTheRelayIsOffline(isOnline: Bool) throws {
    self.isOnline = isOnline
    try store.stage(["/app/size": "+2"])
    #expect(try poll() == (isOnline ? "2" : "1"))
    try poll()
    #expect((record.startedOn != nil) == isOnline && instance.report.markers.count == 1)
  }

  @Test(arguments: [true, false])
  mutating func aStartOnACandidateIsRememberedUnlessThatGoesLive(goesLive: Bool) throws {
    try store.stage(["/app/size": "+2"])
    for _ in 0..<2 { try poll() }
    store.unstage()
    if goesLive { store.commit(["/app/size": "2"]) }
    for _ in 0..<2 { try poll() }
    #expect(record.candidate == nil && (record.startedOn == nil) == goesLive)
  }

  @Test mutating func aCanaryAnswersRollCallsAndKeepsItsMarkerUntilItIsBack() throws {
    try startTrial()
    try store.stage([:], rollCall: 3)
    #expect(try poll() == nil)
    #expect(record.candidate?.verdict == .accepted)
    #expect(record.candidate?.rollCall == 3)
    store.unstage()
    #expect(try poll() == "1")
    #expect(instance.report.markers.count == 1)
    try poll()
    #expect(instance.report.markers == [])
  }

  @Test mutating func aCandidateWhoseResponseWasLostIsSentAgain() throws {
    try poll()
    let before: PollingInstance.Verdict = verdict
    try startTrial()
    verdict = before
    #expect(try poll() == "2")
    #expect(record.candidate?.verdict == .pending)
  }

  @Test mutating func aCandidateWithoutJSONIsRejected() throws {
    try poll()
    try store.stage(["/app/size": "-", "/app/password": "-"])
    try poll()
    instance.confirmMarkers()
    #expect(try poll() == nil)
    #expect(record.candidate?.reason?.contains("no keys") == true)
  }

  @Test(
    arguments: ["bad hush-live", "bad aHVzaC1saXZl", "bad HUSH_LIVE", "bad hush%2Dlive"],
    ["password", "unmarked"])
  func aReasonQuotesNoSecretInAnyEncoding(reason: String, key: String) {
    var content: PrefixContent = ReplicaFixture(["/app/" + key: "hush-live"]).content
    content.knowsSecrets = key == "password"
    #expect(
      ["bad (sealed)", "the reason is omitted, since it may quote a secret"].contains(
        content.redacting(reason)))
    #expect(content.redacting("the pool is too large") == "the pool is too large")
  }

  @Test func theTagHasTypesAndTheRevisionOfASecretButNotItsValue() throws {
    func tag(_ values: [String: String]) throws -> String {
      try ReplicaFixture(values).content.live.get().tag
    }
    #expect(try tag(["/app/password": "one"]) == tag(["/app/password": "two"]))
    #expect(try tag(["/app/v": "1.10"]) != tag(["/app/v": "1.10", ".type:/app/v": "string"]))
    let before: String = try store.content.live.get().tag
    store.commit(["/app/size": "1"])
    #expect(try store.content.live.get().tag == before)
    store.commit(["/app/password": "hush-other"])
    #expect(try store.content.live.get().tag != before)
  }
}
