import RecordModel
import Records
import Testing

/// Tests that a staged, stalled or failed commit is never reported as live or healthy.
struct RolloutStatusTests {
  private let store: MemoryRecords = MemoryRecords()

  private func rollout(
    _ phase: RolloutRecord.Phase, of commits: [Int] = [2], queue: [Int] = []
  ) -> RolloutRecord {
    func entry(_ number: Int) -> RolloutRecord.Commit {
      RolloutRecord.Commit(commit: id(number), subject: "Change", author: "Ada", folders: ["/app/"])
    }
    let step: RolloutSettings.Step = RolloutSettings.Step(percent: 1, bakeSeconds: 60)
    var record: RolloutRecord = RolloutRecord(
      attempt: 1, base: id(1), prefix: "/", commits: commits.map(entry),
      settings: RolloutSettings(folders: ["/app/"], steps: [step, step, step]), startedAt: "then")
    record.phase = phase
    record.queue = queue.map(entry)
    if phase == .failed { record.failure = .init(commit: id(commits[0]), signal: .crashed) }
    return record
  }

  private func put(_ record: RolloutRecord, source: String = "app") throws {
    try store.put(record, at: ReservedKeys.rollout(of: source))
  }

  private func status() async throws -> SourceStatus {
    try #require(try await store.reader.status(of: "app"))
  }

  private func causes() async throws -> [HealthProblem.Cause] {
    try await status().problems(now: 0).map(\.cause)
  }

  private func fate(_ number: Int) async throws -> SourceOutcome {
    try await store.reader.outcome(of: id(number).short, in: "app")
  }

  @Test func onlyAStallOrAFailureIsAProblem() async throws {
    try store.apply(1)
    let expected: [RolloutRecord.Phase: [HealthProblem.Cause]] = [
      .stalled: [.rolloutStalled], .failed: [.rolloutFailed],
    ]
    for phase in RolloutRecord.Phase.allCases {
      try put(rollout(phase))
      #expect(try await causes() == expected[phase] ?? [])
    }
  }

  @Test func aRecordThatCannotBeDecodedIsNotHealthy() async throws {
    try store.apply(1)
    store.write([ReservedKeys.rollout(of: "app"): Array("{}".utf8)])
    #expect(try await causes() == [.rolloutStalled])
  }

  @Test func aBakeWithoutItsReconcilerIsStalled() async throws {
    try store.apply(1)
    try put(rollout(.baking))
    try store.put(RegistrationRecord(instance: "gone"), at: ReservedKeys.registration(of: "app"))
    #expect(try await status().rollout?.phase == .stalled)
  }

  @Test func aBakeWhoseLeaseHasExpiredIsStalled() async throws {
    try store.apply(1)
    var record: RolloutRecord = rollout(.baking)
    record.lease = 7
    try put(record)
    #expect(try await status().ifRolloutIsAbandoned { _ in 3 } == nil)
    let abandoned: SourceStatus? = try await status().ifRolloutIsAbandoned { _ in nil }
    #expect(abandoned?.problems(now: 0).map(\.cause) == [.rolloutStalled])
  }

  @Test func aFailureOutlastsTheRolloutOfEarlierCommits() async throws {
    try store.apply(1)
    try put(rollout(.baking))
    let failed: RolloutRecord = rollout(.failed, of: [3])
    try store.put(failed, at: ReservedKeys.failedRollout(of: "app"))
    #expect(try await causes() == [.rolloutFailed])
    #expect(try await fate(3) == .rolloutFailed(RolloutStatus(source: "app", record: failed)))
  }

  @Test func aRefusalThatAStagedCommitFixesIsNoProblem() async throws {
    try store.apply(1)
    try store.refuse(2, parent: 1)
    try store.refuse(4, parent: 3)
    try put(rollout(.baking, of: [3], queue: [5]))
    #expect(try await causes() == [])
    try store.refuse(6, parent: 5)
    try store.refuse(7, parent: 6)
    #expect(try await status().openRefusals.map(\.record.facts.commit) == [id(7), id(6)])
  }

  @Test func aCommitIsLiveOnlyOnceItIsApplied() async throws {
    try store.apply(1)
    try store.refuse(2, parent: 1)
    for phase in [RolloutRecord.Phase.baking, .stalled, .approval, .passed] {
      let record: RolloutRecord = rollout(phase, queue: [3, 4])
      try put(record)
      #expect(try await fate(2) == .staged(RolloutStatus(source: "app", record: record)))
    }
    try store.reject(4)
    #expect(try await fate(3) == .queued)
    #expect(try await fate(4) == .refused)
    let revision: Int64 = try store.apply(2, parent: 1)
    #expect(try await fate(2) == .live(revision: revision))
  }

  @Test func aCommitThatOneSourceHasAppliedMayStillBakeInAnother() async throws {
    try store.apply(1)
    let record: RolloutRecord = rollout(.baking)
    try put(record)
    let revision: Int64 = try store.apply(2, source: "switches")
    #expect(try await fate(2) == .staged(RolloutStatus(source: "app", record: record)))
    #expect(
      try await store.reader.outcome(of: id(2).text, in: "switches") == .live(revision: revision)
    )
  }

  @Test func theJSONHasTheDocumentedFields() throws {
    var record: RolloutRecord = rollout(.baking)
    record.step = 2
    record.prefixes = [RolloutRecord.Prefix(prefix: "/app/", commit: id(2))]
    record.prefixes[0].instances = 40
    record.prefixes[0].selected = 1
    let status: RolloutStatus = RolloutStatus(source: "app", record: record)
    let json: String = String(decoding: try ReservedKeys.encode(status), as: UTF8.self)
    for field in [
      #""commits":["\#(id(2).text)"]"#, #""queue":[]"#, #""reason":null"#, #""step":2,"steps":3"#,
      #""phase":"baking""#, #""instances":40"#,
    ] {
      #expect(json.firstRange(of: field) != nil, "\(field)")
    }
    #expect(status.progress == "step 2 of 3: 1 of 40 instances")
  }
}
