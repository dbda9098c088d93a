import ConfigSyncClient
import Foundation
import PeerTransport
import RaftLog
import TestSupport
import Testing

@testable import Server

/// Tests of a member that forms a new cluster after the majority of its cluster is lost.
@Suite(.serialized)
struct ForcedClusterTests {
  private static let key = Array("/key".utf8)

  /// Returns three stopped members. The first has applied two versions of a key.
  private static func stoppedCluster() async throws -> ClusterFixture {
    let fixture = try ClusterFixture()
    try await fixture.run { _ in
      try await withConfigClient(endpoints: fixture.endpoints, timeout: .patience) { client in
        for value in ["one", "two"] { _ = try await client.put(key, Array(value.utf8)) }
      }
      // A linearizable read through the first member returns only when this member has applied both
      // writes.
      let first = fixture.members[0].listenClientURLs
      try await withConfigClient(endpoints: first, timeout: .patience) { client in
        _ = try await client.range(.key(key))
      }
    }
    return fixture
  }

  /// Returns the first member alone, with or without `--force-new-cluster`.
  private static func survivor(of fixture: ClusterFixture, force: Bool) -> ClusterFixture {
    var alone = fixture
    alone.members = [fixture.members[0]]
    alone.members[0].forceNewCluster = force
    return alone
  }

  private static func cluster(of fixture: ClusterFixture) throws -> UInt64? {
    try DirectoryIdentity.read(in: fixture.members[0].dataDirectory)?.ids.cluster
  }

  private static func values(in fixture: ClusterFixture) async throws -> [String] {
    try await fixture.run { _ in
      try await withConfigClient(endpoints: fixture.endpoints, timeout: .patience) { client in
        #expect(try await client.members().count == 1)
        let newest = try await client.range(.key(key))
        let former = try await client.range(.key(key), at: newest.revision - 1)
        return [newest, former].compactMap { $0.items.first }
          .map { String(decoding: $0.value, as: UTF8.self) }
      }
    }
  }

  @Test(.integration, .timeLimit(.minutes(5))) func aSurvivorKeepsItsKeysAndServesAlone()
    async throws
  {
    let fixture = try await ForcedClusterTests.stoppedCluster()
    let former = try ForcedClusterTests.cluster(of: fixture)
    let forced = ForcedClusterTests.survivor(of: fixture, force: true)
    #expect(try await ForcedClusterTests.values(in: forced) == ["two", "one"])
    let new = try ForcedClusterTests.cluster(of: fixture)
    #expect(new != former)
    // Later starts change nothing, with or without the flag.
    for force in [false, true] {
      let again = ForcedClusterTests.survivor(of: fixture, force: force)
      #expect(try await ForcedClusterTests.values(in: again) == ["two", "one"])
      #expect(try ForcedClusterTests.cluster(of: fixture) == new)
    }
  }

  /// A former member with an empty directory must be refused: two of them could found an empty
  /// cluster beside the survivor's.
  @Test(.timeLimit(.minutes(5))) func aFormerMemberWithoutDataDoesNotFoundBesideIt() async throws {
    let fixture = try await ForcedClusterTests.stoppedCluster()
    let other = fixture.members[1]
    try FileManager.default.removeItem(atPath: other.dataDirectory)
    try await ForcedClusterTests.survivor(of: fixture, force: true).run { _ in
      // An inquiry can time out on a busy machine, and a member that is still starting lists no peers.
      var survey: ClusterSurvey
      repeat {
        try Task.checkCancellation()
        survey = try await other.survey(identity: nil)
      } while survey.rosters.allSatisfy(\.peers.isEmpty)
      let error = #expect(throws: OptionsError.self) { try other.founding(after: survey) }
      #expect(error?.description.contains("belongs to cluster") == true)
    }
  }

  /// - Parameter moved: number of parts that were in place when the process died.
  @Test(.integration, .timeLimit(.minutes(5)), arguments: 0...2)
  func anInterruptedExchangeIsFinishedByTheNextStart(moved: Int) async throws {
    let fixture = try await ForcedClusterTests.stoppedCluster()
    let options = ForcedClusterTests.survivor(of: fixture, force: true).members[0]
    try ForcedCluster(options: options, logger: .quiet).prepare()
    let new = try ForcedClusterTests.cluster(of: fixture)
    let directory = options.dataDirectory
    let files = FileManager.default
    try files.createDirectory(
      atPath: directory + "/forced", withIntermediateDirectories: false)
    for part in ["identity", "log", "state"].dropFirst(moved) {
      try files.moveItem(atPath: "\(directory)/\(part)", toPath: "\(directory)/forced/\(part)")
      try files.moveItem(
        atPath: "\(directory)/former-cluster/\(part)", toPath: "\(directory)/\(part)")
    }
    let next = ForcedClusterTests.survivor(of: fixture, force: false)
    #expect(try await ForcedClusterTests.values(in: next) == ["two", "one"])
    #expect(try ForcedClusterTests.cluster(of: fixture) == new)
    #expect(!files.fileExists(atPath: directory + "/forced"))
  }

  @Test func aNewDirectoryBeginsAsWithoutTheFlag() throws {
    let fixture = try ClusterFixture(count: 1)
    let options = ForcedClusterTests.survivor(of: fixture, force: true).members[0]
    try ForcedCluster(options: options, logger: .quiet).prepare()
    let names = try FileManager.default.contentsOfDirectory(atPath: options.dataDirectory)
    #expect(names == ["LOCK"])
  }
}
