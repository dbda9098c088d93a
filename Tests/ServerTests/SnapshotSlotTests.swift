import Cluster
import Foundation
import Logging
import PeerTransport
import Store
import Testing

@testable import Server

struct SnapshotSlotTests {
  @Test func aSnapshotTakesExactlyOneSlot() async throws {
    let fixture: ClusterFixture = try ClusterFixture(count: 1)
    var configuration: ClusterConfiguration = try fixture.members[0].foundedConfiguration()
    configuration.limits.wholeReads = 1
    let member: ClusterMember = try ClusterMember(
      configuration, environment: .eventLoops(), logger: .quiet, failStop: { Issue.record("\($0)") }
    )
    let convert: @Sendable (String, KeyValueStore) throws -> Void = { path, _ in
      try Data("converted".utf8).write(to: URL(fileURLWithPath: path))
    }
    try await member.withSnapshotFile(converting: convert) { path, _ in
      #expect(FileManager.default.contents(atPath: path) == Data("converted".utf8))
      await #expect(throws: ClusterError.overloaded) { try await member.readingWhole { _ in } }
    }
    try await member.readingWhole { _ in }
    withExtendedLifetime(fixture) {}
  }
}
