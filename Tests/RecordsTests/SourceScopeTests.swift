import RecordModel
import Records
import Testing

struct SourceScopeTests {
  private let store = MemoryRecords()

  @Test func onlyAFilterMakesAConsumerTooWide() throws {
    let consumers: [ConsumerRecord] = ["/", "/staging/", "/staging/api/", "/production/"].map {
      ConsumerRecord(instance: "of " + $0, prefix: $0)
    }
    func instances(only: KeyFilter) -> [String]? {
      WiderConsumers(
        among: consumers, of: "staging", only: only, prefix: ConfigPath(key: "/staging"))?.instances
    }
    #expect(try instances(only: KeyFilter(["/staging/"])) == ["of /"])
    #expect(instances(only: .all) == nil)
  }

  @Test func aChangeOfScopeKeepsTheEarlierPrefixAndLearnsNewSecrets() throws {
    var head: CommitRecord = store.record(1, source: "staging")
    head.lineage = LineageRecord(after: 0)
    var amendment: CommitRecord = store.record(1, source: "production")
    amendment.scope = SourceScope(only: try KeyFilter(["/production/"]))
    amendment.changesScope = true
    amendment.changes = ChangesRecord(added: 0, folder: "")
    amendment.changes?.clearSecrets = ["/production/password"]
    let current: CommitRecord = head.withScope(of: amendment)
    #expect(current.prefix == "/production")
    #expect(current.lineage?.prefixes == ["/staging"])
    #expect(current.lineage?.clearSecrets == ["/production/password"])
  }
}
