import BinaryCoding
import RecordModel
import Records
import StoreModel
import Testing

@testable import Console

struct RolloutPageTests {
  /// A store without encryption that keeps every revision, and fails a read without permission.
  private struct History: StoreReader {
    var states: [[KeyBytes: StoredItem]] = [[:]]
    var readable: KeySet = .all
    let user: String? = nil
    var revision: Int64 { Int64(states.count) }

    mutating func write(_ values: [String: [UInt8]?], lease: Int64 = 0) {
      var state: [KeyBytes: StoredItem] = states[states.count - 1]
      let next: Int64 = revision + 1
      for (name, value) in values {
        let key: KeyBytes = Array(name.utf8)
        let created: Int64 = state[key]?.createRevision ?? next
        state[key] = value.map {
          StoredItem(key: key, value: $0, createRevision: created, modRevision: next, lease: lease)
        }
      }
      states.append(state)
    }

    func items(in span: KeySpan, at revision: Int64, limit: Int) -> [StoredItem] {
      #expect(readable.covers(span))
      let found: [StoredItem] = states[Int(revision) - 1].values.filter { span.contains($0.key) }
      return Array(found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.prefix(limit))
    }

    func records(matching query: RecordQuery) -> RecordPage {
      query.page(
        of: states[states.count - 1].values.map {
          StoredRecord(
            key: $0.key, value: $0.value, createRevision: $0.createRevision,
            modRevision: $0.modRevision)
        })
    }

    func count(in span: KeySpan, at revision: Int64) -> Int {
      items(in: span, at: revision, limit: .max).count
    }
    func encrypts(_ key: KeyBytes) -> Bool { false }
    func changes(in span: KeySpan, after first: Int64, through last: Int64) -> [KeyChange] { [] }
    func versions(of key: KeyBytes, at revision: Int64, limit: Int) -> [StoredItem] { [] }
    func author(of key: KeyBytes, at revision: Int64) -> String? { nil }
    func search(_ words: WordSearch, in span: KeySpan, limit: Int) -> [StoredItem]? { nil }
    func write(_ value: [UInt8]?, at name: String, over revision: Int64?) -> CommitOutcome? { nil }
  }

  private var store: History = History()
  private var record: RolloutRecord
  private let selection: Selection

  /// Stages a commit that changes /api/ and /pay/, and that adds the secret /api/token.
  init() throws {
    let base: CommitID = try #require(CommitID(String(repeating: "a", count: 40)))
    let commit: CommitID = try #require(CommitID(String(repeating: "b", count: 40)))
    let step: RolloutSettings.Step = RolloutSettings.Step(percent: 50, bakeSeconds: 60)
    record = RolloutRecord(
      attempt: 7, base: base, prefix: "/",
      commits: [
        .init(commit: commit, subject: "Tune", author: "Ada", folders: ["/api/", "/pay/"])
      ],
      settings: RolloutSettings(folders: ["/*/"], steps: [step]), startedAt: "")
    record.clearSecrets = ["/api/token"]
    record.prefixes = ["/api/", "/pay/"].map { RolloutRecord.Prefix(prefix: $0, commit: commit) }
    record.checks = [CheckReading(name: "errors", folder: "/pay/", result: .ok)]
    selection = Selection(
      source: "app", attempt: 7, commit: commit, step: 1,
      entries: [Selection.Entry(labels: [:], threshold: Draw(4))], ttlSeconds: 300)
    store.write([
      ReservedKeys.head(of: "app"): Array(base.text.utf8),
      "/api/port": Array("80".utf8), "/api/old": Array("1".utf8), "/pay/fee": Array("2".utf8),
    ])
    store.write([
      ".candidate:/api/port": Array("+81".utf8), ".candidate:/api/old": Array("-".utf8),
      ".candidate:/api/token": Array("shunter2".utf8), ".candidate:/pay/fee": Array("+3".utf8),
      ".candidate:/api/": try ReservedKeys.encode(selection),
    ])
    try save()
  }

  private mutating func save() throws {
    store.write([ReservedKeys.rollout(of: "app"): try ReservedKeys.encode(record)])
  }

  private mutating func addInstance(_ draw: Int64, _ verdict: CandidateReport.Verdict?) throws {
    var consumer: ConsumerRecord = ConsumerRecord(instance: "api-\(draw)", prefix: "/api/")
    consumer.canary = CanaryProfile(
      name: consumer.instance, draw: Draw(UInt64(draw)), labels: [:], leaseSeconds: 30)
    consumer.candidate = verdict.map { CandidateReport(of: selection, verdict: $0) }
    let key: String = ReservedKeys.consumer(of: "/api/", lease: draw)
    store.write([key: try ReservedKeys.encode(consumer)], lease: draw)
  }

  private func viewer(reading prefixes: [String] = [""]) async throws -> Viewer {
    var ledger: Ledger = Ledger()
    try await ledger.update(by: store)
    var reader: History = store
    if prefixes != [""] { reader.readable = .union(prefixes.map { KeySpan(prefix: $0.utf8) }) }
    return Viewer(reader, ledger, RecordReader(store), [:])
  }

  private func diff(reading prefixes: [String] = [""]) async throws -> [String] {
    let list: Viewer.ChangeList = try await viewer(reading: prefixes).changes(
      Query("to=candidate:app"))
    return try (list.rows ?? []).map { row in
      if row.key == "/api/token" { #expect(row.diff == nil) }
      return try "\(row.key) \(ReservedKeys.encode([row.old, row.new]).text)"
    }
  }

  @Test func theDiffHidesASecretThatOnlyTheCandidateHas() async throws {
    #expect(
      try await diff() == [
        #"/api/old ["1",null]"#, #"/api/port ["80","81"]"#, #"/api/token [null,{"sealed":true}]"#,
        #"/pay/fee ["2","3"]"#,
      ])
  }

  @Test mutating func allValuesAreHiddenIfTheRecordDoesNotNameTheSecrets() async throws {
    record.clearSecrets = nil
    try save()
    #expect(try await diff().count { $0.hasSuffix(#"{"sealed":true}]"#) } == 3)
  }

  @Test func aChangeNeedsPermissionForTheKeyAndForItsCandidate() async throws {
    let records: String = ReservedKeys.sources
    #expect(try await diff(reading: [records, ".candidate:"]) == [])
    #expect(try await diff(reading: [records, "/pay/"]) == [])
    #expect(try await diff(reading: [records, "/pay/", ".candidate:"]) == [#"/pay/fee ["2","3"]"#])
    await #expect(throws: ConsoleError.self) { try await diff(reading: ["/pay/", ".candidate:"]) }
  }

  @Test mutating func aSourceOfBareKeysDoesNotShowTheCandidatesOfOthers() async throws {
    record.prefix = ""
    store.write([".candidate:traefik/rule": Array("+a".utf8)])
    try save()
    #expect(try await diff() == [#"traefik/rule [null,"a"]"#])
  }

  @Test func otherPagesDoNotShowTheKeysOfACandidate() async throws {
    let viewer: Viewer = try await viewer()
    let items: [StoredItem] = try await viewer.items(in: .all, at: viewer.now, limit: 100)
    #expect(items.map(\.key.text) == ["/api/old", "/api/port", "/pay/fee"])
  }

  @Test mutating func thePageLeavesOutUnreadablePrefixesAndTheReason() async throws {
    record.phase = .stalled
    record.reason = "quotes a value"
    record.commits[0].otherFolders = ["/pay/cards/"]
    try save()
    try addInstance(1, .accepted)
    let query: Query = try Query("source=app")
    let page: Viewer.RolloutPage = try await viewer(reading: [ReservedKeys.sources, "/api/"])
      .rollout(query)
    let text: String = try ReservedKeys.encode(page).text
    #expect(page.isPartial && text.contains("/api/"))
    #expect(!["/pay/", "quotes", "api-1", "token"].contains { text.contains($0) })
    #expect(try await viewer().rollout(query).summary?.reason == "quotes a value")
  }

  @Test mutating func aFailedRolloutKeepsItsCanariesAndItsDiff() async throws {
    try addInstance(1, .accepted)
    try addInstance(2, nil)
    try addInstance(3, .rejected)
    try addInstance(5, nil)
    for lease: Int64 in [1, 4] {
      let marker: TrialMarker = TrialMarker(
        instance: "api-\(lease)", prefix: "/api/", of: selection)
      store.write([ReservedKeys.trial(of: "/api/", lease: lease): try ReservedKeys.encode(marker)])
    }
    record.phase = .failed
    record.failure = RolloutRecord.Failure(commit: selection.commit, signal: .rejected)
    let rejection: RejectionRecord = RejectionRecord(by: "rollout", reason: "", time: "")
    store.write([
      ".candidate:/api/port": nil, ".candidate:/api/": nil,
      ReservedKeys.rollout(of: "app"): try ReservedKeys.encode(record),
      ReservedKeys.rejections(of: "app") + selection.commit.text: try ReservedKeys.encode(
        rejection),
    ])
    try addInstance(3, nil)
    let page: Viewer.RolloutPage = try await viewer().rollout(Query("source=app"))
    #expect(
      page.canaries.map { "\($0.instance) \($0.state)" } == [
        "api-3 rejected", "api-4 lost", "api-2 silent", "api-1 accepted",
      ])
    #expect(try await diff().contains(#"/api/port ["80","81"]"#))
  }

  @Test mutating func theLedgerNoticesAChangeOfOnlyTheRolloutRecord() async throws {
    var ledger: Ledger = try await viewer().ledger
    record.phase = .approval
    try save()
    try await ledger.update(by: store)
    #expect(ledger.sources.map { $0.status.rollout?.phase } == [.approval])
  }
}
