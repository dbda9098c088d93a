import Cluster
import ConfigSyncClient
import EtcdProtos
import Foundation
import GRPCServer
import SwiftProtobuf
import TestSupport
import Testing

@testable import EtcdAPI
@testable import Server

/// Tests of the log of administrative and refused requests.
struct AuditLogTests {
  private func entry(_ method: String, _ outcome: AuditEntry.Outcome = .done) -> AuditEntry {
    AuditEntry(
      time: "2026-01-02T03:04:05Z", user: "ada", address: "192.0.2.1", method: method,
      outcome: outcome, reason: nil, revision: 7, about: ["key": "/a"])
  }

  private func methods(_ path: String) throws -> (methods: [String], trail: AuditTrail) {
    var methods: [String] = []
    let trail = try AuditTrail(path) { methods.append($0.method) }
    return (methods, trail)
  }

  @Test func aChangedOrMissingLineIsFound() throws {
    let folder = try TemporaryFolder()
    let path = folder.path + "/audit.jsonl"
    // The chain goes on after a restart.
    for name in ["a", "b", "c"] {
      let log = try AuditLog(path) { Issue.record("\($0)") }
      for number in 0..<3 { log.add(entry("\(name)\(number)"), at: 1) }
      log.flush()
    }
    #expect(try methods(path).methods == ["a0", "a1", "a2", "b0", "b1", "b2", "c0", "c1", "c2"])
    #expect(try methods(path).trail.firstBreak == nil)
    let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
    #expect(mode == 0o600)
    let whole = try String(contentsOfFile: path, encoding: .utf8)
    let lines = whole.split(separator: "\n")
    func write(_ lines: [Substring]) throws {
      try (lines.joined(separator: "\n") + "\n").write(
        toFile: path, atomically: false, encoding: .utf8)
    }
    var changed = lines
    changed[3] = Substring(changed[3].replacing("ada", with: "eve"))
    try write(changed)
    #expect(try methods(path).trail.firstBreak == .init(file: path, line: 5))
    try write(Array(lines[..<4] + lines[5...]))
    #expect(try methods(path).trail.firstBreak == .init(file: path, line: 5))
    try write(Array(lines[2...]))
    #expect(try methods(path).trail.firstBreak == .init(file: path, line: 1))
  }

  @Test func largeFilesAreRotatedAndTheOldestGoes() throws {
    let folder = try TemporaryFolder()
    let path = folder.path + "/audit.jsonl"
    let log = try AuditLog(path, fileBytes: 100) { Issue.record("\($0)") }
    for number in 0..<20 {
      log.add(entry("m\(number)"), at: 1)
      log.flush()
    }
    let names = try FileManager.default.contentsOfDirectory(atPath: folder.path)
    #expect(names.count == AuditLimits.files + 1)
    let (methods, trail) = try methods(path)
    #expect(methods == (10..<20).map { "m\($0)" } && trail.firstBreak == nil)
  }

  /// A flood of refused requests must not push out what administrators did.
  @Test func refusalsAreLimited() throws {
    let folder = try TemporaryFolder()
    let path = folder.path + "/audit.jsonl"
    let log = try AuditLog(path) { Issue.record("\($0)") }
    for _ in 0..<1_000 { log.add(entry("refused", .refused), at: 1) }
    log.add(entry("done"), at: 1)
    log.flush()
    var dropped = 0
    let trail = try AuditTrail(path) { dropped += $0.dropped ?? 0 }
    #expect(trail.count == AuditLimits.refusalsASecond + 1)
    #expect(dropped == 1_000 - AuditLimits.refusalsASecond)
  }

  /// A method that only root may call is either written to the log, or it changes nothing.
  @Test func everyAdministrativeMethodIsWritten() {
    let reads: Set = [
      "AuthStatus", "UserGet", "UserList", "RoleGet", "RoleList", "Hash", "HashKV", "Status",
      "Rights",
    ]
    let administrative = AccessRow.all.filter { $0.value.isAudited }.keys
    let expected = AccessRow.all.filter { path, row in
      row.need == .root && !reads.contains(String(path.split(separator: "/").last ?? ""))
    }.keys
    #expect(Set(expected).subtracting(administrative).isEmpty)
  }

  /// A user who switches permissions off, or deletes itself, is no user any more when that is done.
  @Test func aMemberWritesWhoDidWhat() async throws {
    let fixture = try ClusterFixture(count: 1)
    let (root, ann) = (
      ClientCredentials(user: "root", password: "secret"),
      ClientCredentials(user: "ann", password: "hidden")
    )
    let path = fixture.members[0].dataDirectory + "/audit.jsonl"
    try await fixture.run { cluster in
      let endpoints = cluster.fixture.endpoints
      try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
        for user in [root, ann] {
          try await client.addUser(user.user, password: user.password)
          try await client.giveRole("root", to: user.user)
        }
        try await client.setAuth(enabled: true)
      }
      try await withConfigClient(endpoints: endpoints, credentials: ann, timeout: .patience) {
        try await $0.deleteUser("ann")
      }
      _ = try? await withConfigClient(endpoints: endpoints, timeout: .patience) {
        try await $0.put([UInt8](repeating: 97, count: 100_000), Array("value".utf8))
      }
      try await withConfigClient(endpoints: endpoints, credentials: root, timeout: .patience) {
        _ = try await $0.put(Array("/k".utf8), Array("value".utf8))
        try await $0.setAuth(enabled: false)
      }
    }
    var lines: [String] = []
    let trail = try AuditTrail(path) { entry in
      let method = entry.method.split(separator: "/").last ?? ""
      lines.append("\(entry.outcome) \(entry.user ?? "-") \(method)")
    }
    #expect(trail.firstBreak == nil)
    #expect(
      lines == [
        "done - UserAdd", "done - UserGrantRole", "done - UserAdd", "done - UserGrantRole",
        "done - AuthEnable", "done ann UserDelete", "refused - Put", "done root AuthDisable",
      ])
    let text = try String(contentsOfFile: path, encoding: .utf8)
    #expect(!text.contains("secret") && !text.contains("hidden") && !text.contains("value"))
    #expect(text.utf8.count < 4_000, "a long key is cut off")
  }

  @Test func aHalfLineIsRemovedAndAMovedFileIsMadeAnew() throws {
    let folder = try TemporaryFolder()
    let path = folder.path + "/audit.jsonl"
    let log = try AuditLog(path) { Issue.record("\($0)") }
    log.add(entry("a"), at: 1)
    log.flush()
    let half = try Data(contentsOf: URL(fileURLWithPath: path)) + Data(#"{"about":{"#.utf8)
    try half.write(to: URL(fileURLWithPath: path))
    let next = try AuditLog(path) { Issue.record("\($0)") }
    next.add(entry("b"), at: 1)
    next.flush()
    #expect(try methods(path).methods == ["a", "b"])
    #expect(try methods(path).trail.firstBreak == nil)
    try FileManager.default.moveItem(atPath: path, toPath: path + ".old")
    next.add(entry("c"), at: 1)
    next.flush()
    #expect(try methods(path).methods == ["c"])
  }
}
