import RecordModel
import Testing

/// The records that released consumers, relays and reconcilers exchange, since 1a9946b unless
/// noted. Never edit an existing literal.
struct ReleasedRecordTests {
  private let commit: String = #""commit":"0123456789abcdef0123456789abcdef01234567""#

  /// Checks that released JSON is decoded and encoded without loss. Line breaks are ignored.
  @discardableResult
  private func pin<Record: Codable>(_ type: Record.Type, _ lines: String) throws -> Record {
    let json: String = lines.filter { !$0.isNewline }
    let record: Record = try ReservedKeys.decode(from: Array(json.utf8))
    #expect(String(decoding: try ReservedKeys.encode(record), as: UTF8.self) == json)
    return record
  }

  /// Since 50f4c3f.
  @Test func consumers() throws {
    let json: String = """
      {"accepted":{"keys":2,"revision":7,"since":"t"},"hasEnded":true,"instance":"i","pending":9,
      "prefix":"/a/","reason":"r","rejected":{"keys":3,"revision":8,"since":"t"}}
      """
    let record = try pin(ConsumerRecord.self, json)
    #expect(record.accepted == ConsumerRecord.Position(revision: 7, keys: 2, since: "t"))
    let key: [UInt8] = Array("/.configsync/consumers/a/@1f".utf8)
    #expect(ConsumerRecord.all(in: [(key, Array(json.utf8), 31)]) == [record])
    try pin(ConsumerRecord.self, #"{"instance":"i","prefix":"/a/"}"#)
  }

  @Test(arguments: ["pending", "accepted", "rejected"]) func canaries(verdict: String) throws {
    let json: String = """
      {"canary":{"draw":"00000000000000ff","labels":{"zone":"a"},"leaseSeconds":10,"name":"n"},
      "candidate":{"attempt":4,\(commit),"reason":"r","rollCall":2,"source":"s",
      "verdict":"\(verdict)"},"certificateExpiry":"t","firstPrefix":"/b/","instance":"i",
      "key":"/a","prefix":"/a/"}
      """
    #expect(try pin(ConsumerRecord.self, json).canary?.draw == Draw(255))
  }

  @Test func relays() throws {
    let json: String = """
      {"markers":[{"attempt":4,"canaries":[["000000000000001f","i"]],\(commit),"instance":"",
      "prefix":"/a/","source":"s"}],"records":[{"groups":[{"count":3,
      "members":[["000000000000001f","i","00000000000000ff","n"]],
      "state":{"instance":"","prefix":"/a/"}}],"instance":"edge","prefix":"/a/"}],
      "relays":[{"consumers":3,"labels":{"zone":"a"},"lagSeconds":5,"name":"edge","parent":"top",
      "prefixes":["/a/"]}]}
      """
    let summary: ConsumerRecord = try #require(try pin(ConsumerReport.self, json).records.first)
    #expect(summary.expanded(lease: 1).map(\.id) == [31, 1])
    #expect(summary.expanded(lease: 1).first?.record.instance == "i")
    try pin(ConsumerRecord.self, #"{"instance":"i","instances":2,"prefix":"/a/","relay":"edge"}"#)
    #expect(ReservedKeys.trial(of: "/a/", lease: 31) == "/.configsync/consumers/a/@1f.trial")
    #expect(RelayRecord.suffix == ".relays")
  }

  @Test func candidates() throws {
    let json: String = """
      {"attempt":4,\(commit),"entries":[{"labels":{"zone":"a"},"threshold":"00000000000000ff"}],
      "rollCall":2,"source":"s","step":1,"ttlSeconds":60}
      """
    try pin(Selection.self, json)
    #expect(CandidateKeys.selection(for: "/a/") == Array(".candidate:/a/".utf8))
    #expect(CandidateKeys.change(ofKey: Array("/a/k".utf8)) == Array(".candidate:/a/k".utf8))
    #expect(CandidateKeys.change(ofFolder: Array("/a/".utf8)) == Array(".candidate:/a//".utf8))
    let marks: [TypeMark?] = [nil, .string, .number, .boolean, .json, .null, .map]
    for (mark, tag) in zip(marks, "+snbjzm".utf8) {
      #expect(CandidateChange.put([9], mark: mark).stored == [tag, 9])
      #expect(CandidateChange(stored: [tag, 9]) == .put([9], mark: mark))
    }
    #expect(CandidateChange(stored: Array("-".utf8)) == .delete)
  }

  /// Since f60e72d.
  @Test func reconcilers() throws {
    let person: String = #"{"email":"e","name":"n","time":"t"}"#
    let applied: String = """
      {"author":\(person),"branch":"main",\(commit),"committer":\(person),
      "counts":{"deletes":1,"keys":2,"puts":3},"earlier":[4],
      "freezeOverride":{"by":"b","reason":"r"},"parents":[],"prefix":"/a","signer":null,
      "subject":"s","tree":"t"}
      """
    let refused: String = """
      {"facts":{"author":\(person),\(commit),"committer":\(person),"parents":[],"subject":"s",
      "tree":"t"},"findingCount":1,
      "findings":[{"code":"c","column":2,"file":"f","line":3,"message":"m"}]}
      """
    try pin(CommitRecord.self, applied)
    try pin(RefusalRecord.self, refused)
    try pin(SuspensionRecord.self, #"{"by":"b","reason":"r","suspended":true,"time":"t"}"#)
    try pin(RejectionRecord.self, #"{"by":"b","reason":"r","time":"t"}"#)
    try pin(CorrectionRecord.self, #"{\#(commit),"keys":[{"key":"/k","revision":4}],"time":"t"}"#)
    for kind in ["running", "suspended", "frozen", "stale", "stopped", "drifted"] {
      try pin(StateRecord.self, #"{"kind":"\#(kind)","message":"m","since":"t"}"#)
    }
  }

  /// Since 0.14.0. A reconciler of 0.13.0 ignores `only`, but stops at another `directory` than its own.
  @Test func commitsOfFilteredSources() throws {
    let person: String = #"{"email":"e","name":"n","time":"t"}"#
    let json: String = """
      {"author":\(person),"changesScope":true,\(commit),"committer":\(person),
      "counts":{"deletes":0,"keys":2,"puts":0},"declaredPrefix":"/","ignoresAccess":true,
      "only":["/a/b/","/a/c/"],"parents":[],"prefix":"/a","released":["/d/"],"signer":null,
      "sourceDirectory":"teams/one","subject":"s","tree":"t","unmatched":["/a/c/"]}
      """
    let record: CommitRecord = try pin(CommitRecord.self, json)
    #expect(record.directory == "teams/one")
    let field: String = #"{"directory":"/ (this source needs configsync 0.14.0 or later)","#
    let stored: [UInt8] = Array((field + json.dropFirst()).utf8)
    #expect(try ReservedKeys.decode(CommitRecord.self, from: stored) == record)
    #expect(
      try record.scope == SourceScope(only: KeyFilter(["/a/b", "/a/c"]), ignoresAccess: true))
  }

  /// Since 0.14.0. A reconciler of 0.13.0 reads this as a rejection, and stops because it can't decode it.
  @Test func changesOfScope() throws {
    let json: String = #"{"scope":{"ignoresAccess":true,"only":["/a/"]},"since":"t"}"#
    try pin(ScopeChangeRecord.self, json)
    let nullCommit = String(repeating: "0", count: 40)
    #expect(ScopeChangeRecord.key(of: "s") == "/.configsync/sources/s/rejected/" + nullCommit)
    #expect(ScopeChangeRecord.key(of: "s") == ReservedKeys.rejections(of: "s") + nullCommit)
    #expect(CommitID(nullCommit) != nil)
    #expect(throws: (any Error).self) {
      try ReservedKeys.decode(RejectionRecord.self, from: Array(json.utf8))
    }
  }
}
