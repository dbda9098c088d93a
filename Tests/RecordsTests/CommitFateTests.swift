import RecordModel
import Records
import Testing

struct CommitFateTests {
  private let store: MemoryRecords = MemoryRecords()

  private func fate(_ number: Int) async throws -> CommitFate {
    try await store.reader.fate(ofCommit: id(number).short.uppercased())
  }

  @Test func aCommitIsPendingThenLiveThenSuperseded() async throws {
    #expect(try await fate(1) == .pending)
    let revision: Int64 = try store.apply(1)
    #expect(try await fate(1) == .live(revision: revision))
    try store.refuse(2, parent: 1)
    try store.apply(3, parent: 2)
    #expect(try await fate(1) == .superseded(revision: revision))
    try store.put(StateRecord(.stopped, "rewritten", since: ""), at: ReservedKeys.state(of: "app"))
    #expect(try await fate(1) == .stopped(reason: "rewritten"))
  }

  @Test func aRefusalOrRejectionCountsUnlessTheCommitWasApplied() async throws {
    try store.refuse(1)
    try store.reject(2)
    #expect(try await fate(1) == .refused)
    #expect(try await fate(2) == .refused)
    let revision: Int64 = try store.apply(1, source: "other")
    #expect(try await fate(1) == .live(revision: revision))
  }

  @Test func aRewriteRemovesTheCommitsThatItBypasses() async throws {
    let base: Int64 = try store.apply(1)
    try store.apply(2, parent: 1)
    try store.refuse(3, parent: 1)
    try store.apply(4, parent: 3)
    #expect(try await fate(2) == .removed)
    #expect(try await fate(1) == .superseded(revision: base))
    try store.apply(5)
    #expect(try await fate(1) == .removed, "the new history has another root")
  }

  @Test func aMissingRecordDoesNotProveARewrite() async throws {
    let revision: Int64 = try store.apply(1)
    try store.apply(9, parent: 8)
    #expect(try await fate(1) == .superseded(revision: revision))
  }
}
