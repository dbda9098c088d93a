import Compiler
import Daemon
import Foundation
import GitSource
import RecordModel
import TestSupport
import Testing

/// Random histories of a monorepo, with a dictionary as the oracle. Invariants of a rollback:
///
/// 1. Each key that the undone commits changed has its earlier value, and no other key changes.
/// 2. It is refused only if one of those keys has a third value by now.
/// 3. It changes no code, and a restore changes no rule.
@Suite(.onSeparateThreads) struct RollbackModelTests {
  private typealias Keys = [String: Int]

  private static let seeds: Int =
    ProcessInfo.processInfo.environment["MODEL_SEEDS"].flatMap { Int($0) } ?? 8
  private static let files: [String] = ["block.yaml", "deep/er/pretty.json", "deep/table.toml"]

  private struct State {
    var commit: CommitID
    var keys: Keys
  }

  private static func prefix(of file: String) -> String { "/" + file.prefix { $0 != "." } + "/" }

  private static func text(of file: String, _ keys: Keys) -> String {
    let members: [(name: Substring, value: Int)] = keys.sorted { $0.key < $1.key }
      .filter { $0.key.hasPrefix(prefix(of: file)) }.map { ($0.key.suffix(1), $0.value) }
    guard file.hasSuffix(".json") else {
      return members.map { "\($0.name)\(file.hasSuffix(".toml") ? " =" : ":") \($0.value)\n" }
        .joined()
    }
    return "{\n" + members.map { "  \"\($0.name)\": \($0.value)" }.joined(separator: ",\n")
      + "\n}\n"
  }

  /// Lands changes on main in each way that Git providers offer, some after a broken commit.
  private func history(in git: GitFixture, using random: inout SeededRandomNumbers) throws
    -> [State]
  {
    var keys: Keys = [:]
    for file in Self.files {
      for name in "abcde" { keys[Self.prefix(of: file) + String(name)] = 0 }
    }
    let names: [String] = keys.keys.sorted()
    var states: [State] = []
    for number in 0..<6 {
      for name in names.shuffled(using: &random).prefix(3) {
        let isRemoved: Bool = !name.hasSuffix("c") && Int.random(in: 0..<4, using: &random) == 0
        keys[name] = isRemoved ? nil : Int.random(in: 0..<4, using: &random)
      }
      var files: [String: String] = [
        "configsync.yaml": "apiVersion: configsync/v1\nroot: config\n",
        "src/main.c": "\(number)\n", ".github/workflows/ci.yaml": "version: \(number)\n",
      ]
      if number >= 3 { files["configsync.yaml"]? += "protect: [/block/c]\n" }
      for file in Self.files { files["config/" + file] = Self.text(of: file, keys) }
      if number > 0 {
        try git.run("switch", "-qC", "topic")
        if Bool.random(using: &random) { try git.commit(["config/block.yaml": "a: ["], "Typo") }
      }
      try git.commit(files, "Change \(number)")
      if number > 0 {
        let style: String = ["--no-ff", "--ff-only", "--squash"][
          Int.random(in: 0..<3, using: &random)]
        try git.run("switch", "-q", "main")
        try git.run("merge", "-q", "--no-edit", style, "topic")
        if style == "--squash" { try git.commit([:], "Squash") }
      }
      states.append(State(commit: try #require(CommitID(git.run("rev-parse", "HEAD"))), keys: keys))
    }
    return states
  }

  /// Returns nil if the rollback is refused.
  private func result(of goal: Rollback.Goal, in git: GitFixture) async throws -> (
    keys: Keys, paths: [Substring]
  )? {
    let repository = try GitRepository(git.path)
    do {
      let rollback = try await Rollback(goal, onto: repository.resolve(), in: repository)
      guard rollback.mismatch == nil else { return nil }
      let commit: CommitID = try await repository.write(rollback)
      let compiled: KeySpace = try #require(compileValues(repository.tree(of: commit)).keySpace)
      var keys: Keys = [:]
      for (key, item) in compiled.items {
        keys[key.text] = Int(String(decoding: item.value, as: UTF8.self)) ?? -1
      }
      return (keys, try git.run("diff", "--name-only", "HEAD", commit.text).split(separator: "\n"))
    } catch GitError.conflicts {
      return nil
    }
  }

  @Test(arguments: 1...seeds) func aRollbackHasExactlyItsOutcome(seed: Int) async throws {
    var random = SeededRandomNumbers(seed: UInt64(seed))
    let git = try GitFixture()
    let states: [State] = try history(in: git, using: &random)
    let current: Keys = states[states.count - 1].keys
    for (before, after) in zip(states, states.dropFirst()) {
      var expected: Keys? = current
      for key in Set(before.keys.keys).union(after.keys.keys)
      where before.keys[key] != after.keys[key] {
        expected?[key] = before.keys[key]
        if ![before.keys[key], after.keys[key]].contains(current[key]) { expected = nil }
      }
      let reverted = try await result(of: .revert(after.commit, previous: before.commit), in: git)
      let texts: [[String]] = Self.files.map { file in
        [before.keys, after.keys, current].map { Self.text(of: file, $0) }
      }
      #expect(reverted?.keys == expected, "\(texts)")
      #expect((reverted?.paths ?? []).allSatisfy { $0.hasPrefix("config") })
      let restored = try #require(await result(of: .restore(before.commit), in: git))
      #expect(restored.keys == before.keys)
      #expect(restored.paths.allSatisfy { $0.hasPrefix("config/") })
    }
  }
}
