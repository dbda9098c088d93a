import RecordModel
import Testing

struct CanaryStateTests {
  private var state: CanaryState = CanaryState(
    profile: CanaryProfile(name: "one", draw: Draw(100), labels: ["zone": "a"], leaseSeconds: 30))

  private func prefix(
    _ name: String = "/a/", threshold: UInt64? = 100, labels: [String: String] = [:],
    source: String = "acme", attempt: Int64 = 1, commit: Character = "1",
    changes: CanaryState.Prefix.Changes = .readable
  ) throws -> CanaryState.Prefix {
    let selection: Selection = Selection(
      source: source, attempt: attempt,
      commit: try #require(CommitID(String(repeating: commit, count: 40))), step: 1,
      entries: threshold.map { [Selection.Entry(labels: labels, threshold: Draw($0))] } ?? [],
      ttlSeconds: 300)
    return CanaryState.Prefix(name: name, selection: selection, changes: changes)
  }

  /// Starts on the live keys, and goes on until the service is about to get the candidate.
  private mutating func begin(_ prefixes: [CanaryState.Prefix]) throws {
    state.noteLive(.accepted)
    state.observe(prefixes)
    state.confirm(marker: try #require(state.marker))
    state.begin()
  }

  @Test mutating func theDrawAndTheLabelsMustMatch() throws {
    for other in [try prefix(threshold: 99), try prefix(labels: ["zone": "b"])] {
      state.observe([other])
      #expect(state.report == nil)
    }
    state.observe([try prefix(labels: ["zone": "a"])])
    #expect(state.report?.verdict == .pending)
  }

  @Test mutating func theLiveKeysAndTheMarkerComeBeforeTheCandidate() throws {
    state.observe([try prefix()])
    #expect(state.marker == nil && state.overlay.isEmpty)
    state.noteLive(.accepted)
    #expect(state.overlay.isEmpty)
    state.confirm(marker: try #require(state.marker))
    #expect(state.overlay == ["/a/"] && state.report?.verdict == .pending)
    state.begin()
    state.accept()
    #expect(state.report?.verdict == .accepted)
  }

  /// Rejects the candidate, returns to the live keys, and gets it again.
  private mutating func retry() throws {
    state.reject(because: "busy")
    state.noteLive(.accepted)
    state.advance(to: .zero)
    state.advance(to: CanaryState.retryPause)
    state.confirm(marker: try #require(state.marker))
    state.begin()
  }

  @Test mutating func aRetryNeedsTenSecondsOfReadinessOnTheLiveKeys() throws {
    try begin([prefix()])
    state.reject(because: "busy")
    state.advance(to: .seconds(50))
    #expect(state.report?.reason == nil && state.deadline == nil)
    state.noteLive(.accepted)
    state.advance(to: .seconds(105))
    state.advance(to: .seconds(114))
    #expect(state.marker == nil && state.deadline == .seconds(115))
    #expect(state.report?.verdict == .pending && state.report?.hasFailed == true)
    state.advance(to: .seconds(115))
    state.confirm(marker: try #require(state.marker))
    state.begin()
    state.accept()
    #expect(state.report?.verdict == .accepted && state.report?.hasFailed == false)
  }

  @Test mutating func aRejectedRetryLastsForItsAttemptAndTheMarkerUntilTheReturn() throws {
    try begin([prefix()])
    try retry()
    state.reject(because: "no")
    #expect(state.report?.hasFailed == true && state.overlay.isEmpty && state.marker != nil)
    state.noteLive(.accepted)
    state.observe([try prefix(threshold: 200)])
    #expect(state.report?.verdict == .rejected && state.marker == nil && state.deadline == nil)
    state.observe([try prefix(attempt: 2)])
    #expect(state.report?.verdict == .pending && state.marker?.selection.attempt == 2)
  }

  @Test mutating func aRejectionWaitsForTheVerdictOnTheLiveKeys() throws {
    try begin([prefix()])
    try retry()
    state.reject(because: "disk full")
    #expect(state.report?.verdict == .pending)
    state.noteLive(.rejected)
    #expect(state.report?.verdict == .rejected)
    state.noteLive(.accepted)
    #expect(state.report?.hasFailed == false && state.deadline != nil)
  }

  @Test mutating func theNextCandidateNeedsAReturnAndItsOwnMarker() throws {
    try begin([prefix()])
    state.accept()
    let first: CanaryState.Trial = try #require(state.marker)
    state.observe([try prefix(attempt: 2)])
    #expect(state.marker == first && state.overlay.isEmpty && state.report?.verdict == .pending)
    state.noteLive(.accepted)
    state.confirm(marker: first)
    #expect(state.marker?.selection.attempt == 2 && state.overlay.isEmpty)
  }

  @Test mutating func allPrefixesOfTheCommitAreOverlaid() throws {
    try begin([prefix(), prefix("/b/", threshold: nil), prefix("/c/", source: "other")])
    #expect(state.overlay == ["/a/", "/b/"])
  }

  @Test mutating func twoCommitsOfABatchSelectNothing() throws {
    state.noteLive(.accepted)
    state.observe([try prefix(), try prefix("/b/", commit: "2")])
    #expect(state.report == nil && state.marker == nil)
  }

  @Test mutating func anIncompleteCandidateIsNotStarted() throws {
    let unassigned: CanaryState.Prefix = .init(name: "/b/", selection: nil, changes: .readable)
    state.noteLive(.accepted)
    for prefixes in [[try prefix(changes: .unreadable)], [try prefix(), unassigned]] {
      state.observe(prefixes)
      #expect(state.report?.verdict == .pending && state.marker == nil)
    }
    try begin([prefix()])
    state.observe([try prefix(), unassigned])
    #expect(state.overlay == ["/a/"])
  }

  @Test mutating func theCandidateIsDroppedAfterALongOutage() throws {
    try begin([prefix()])
    state.disconnect(at: .seconds(10))
    state.observe([try prefix()])
    state.disconnect(at: .seconds(100))
    state.disconnect(at: .seconds(200))
    state.advance(to: .seconds(399))
    #expect(state.overlay == ["/a/"])
    state.advance(to: .seconds(400))
    #expect(state.overlay.isEmpty && state.report == nil)
  }

  @Test mutating func theReportEchoesTheLatestBakedStep() throws {
    try begin([prefix()])
    state.accept()
    var baked: CanaryState.Prefix = try prefix()
    baked.selection?.rollCall = 1
    state.observe([baked])
    #expect(state.report?.verdict == .accepted && state.report?.rollCall == 1)
  }
}
