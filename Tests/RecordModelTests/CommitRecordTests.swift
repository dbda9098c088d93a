import RecordModel
import Testing

struct CommitRecordTests {
  @Test func aCommitRecordReadsBack() throws {
    let id = try #require(CommitID(String(repeating: "0a", count: 20)))
    let person = CommitFacts.Person(
      name: "Ada", email: "ada@example.com", secondsSince1970: 1, offsetMinutes: 0)
    let record = CommitRecord(
      facts: CommitFacts(
        commit: id, parents: [id], tree: "t", author: person, committer: person, subject: "s/1"),
      prefix: "/", counts: .init(keys: 3, puts: 2, deletes: 1))
    let bytes = try ReservedKeys.encode(record)
    #expect(try ReservedKeys.decode(CommitRecord.self, from: bytes) == record)
    #expect(
      String(decoding: bytes, as: UTF8.self).contains("\"counts\":{\"deletes\":1,\"keys\":3"))
    #expect(CommitID("xyz") == nil)
  }
}
