import RecordModel
import Records
import Testing

struct PeerSourcesTests {
  private let store = MemoryRecords()

  private var peers: PeerSources { PeerSources(in: store.reader) }

  /// Applies a commit in a source that publishes the prefix of its name.
  @discardableResult
  private func apply(
    _ number: Int, in source: String, edit: (inout CommitRecord) -> Void = { _ in }
  ) throws -> Int64 {
    var record: CommitRecord = store.record(number, parent: number - 1, source: source)
    record.scope = SourceScope(only: try KeyFilter(["/\(source)/"]))
    record.branch = "main"
    edit(&record)
    return store.write([
      ReservedKeys.head(of: source): Array(id(number).text.utf8),
      ReservedKeys.commits(of: source) + id(number).text: try ReservedKeys.encode(record),
    ])
  }

  private func fate(_ number: Int, except excluded: Set<String> = []) async throws -> CommitFate? {
    try await peers.fate(ofCommit: id(number).short, searching: nil, except: excluded)
  }

  @Test func aCommitIsLiveOnceEveryPeerHasIt() async throws {
    try apply(1, in: "production")
    try apply(1, in: "staging")
    let first: Int64 = try apply(2, in: "staging")
    #expect(try await fate(2) == .undecided(source: "production"))
    #expect(try await fate(2, except: ["production"]) == .live(revision: first))
    let last: Int64 = try apply(2, in: "production")
    #expect(try await fate(2) == .live(revision: last))
  }

  @Test func aPeersRefusalCountsEvenBeforeItsFirstCommit() async throws {
    try apply(1, in: "staging")
    try store.refuse(1)
    #expect(try await fate(1) == .refused)
  }

  @Test func otherRepositoriesAndBranchesDoNotCount() async throws {
    try apply(7, in: "payments")
    try apply(1, in: "production") { $0.branch = "release" }
    try apply(1, in: "staging")
    let revision: Int64 = try apply(2, in: "staging")
    #expect(try await fate(2) == .live(revision: revision))
  }

  @Test func aPeerThatStartedLaterHasTheEarlierCommits() async throws {
    let revision: Int64 = try apply(1, in: "production")
    try apply(2, in: "production")
    try apply(2, in: "staging")
    #expect(try await fate(1) == .superseded(revision: revision))
  }

  @Test func wholeSourcesHaveNoPeers() async throws {
    try store.apply(1, source: "a")
    try store.apply(1, source: "b")
    try store.apply(2, parent: 1, source: "a")
    #expect(try await fate(2) == nil)
  }

  @Test func aPrefixExcludesOnlySourcesWithOtherFilters() async throws {
    try apply(1, in: "production")
    try apply(1, in: "staging")
    try store.apply(7, source: "whole")
    let staging = try await peers.sources(outside: "/staging/api/", among: nil)
    #expect(staging.names == ["production"] && staging.isPublished)
    #expect(try await peers.sources(outside: "/", among: nil).names.isEmpty)
    #expect(try await !peers.sources(outside: "/dev/", among: nil).isPublished)
    #expect(try await !peers.sources(outside: "/production/", among: "staging").isPublished)
  }

  @Test func anotherClustersSourceIsFoundByItsFiles() async throws {
    try apply(7, in: "payments")
    try apply(1, in: "release") { $0.branch = "release" }
    try apply(1, in: "staging")
    let files = FollowedFiles(repository: nil, branch: "main", directory: nil, commit: id(1))
    #expect(try await peers.sources(following: [files]).map(\.name) == ["staging"])
  }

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
