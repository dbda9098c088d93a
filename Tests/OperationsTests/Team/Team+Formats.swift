import Checkout
import Compiler
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

extension Team {
  private static let formats: [String] = ["block.yaml", "deep/er/pretty.json", "deep/table.toml"]

  /// Adds, changes and removes neighboring keys in each format, and plans the rollback of each
  /// revision. It may be refused only if one of its keys has a third value by now.
  func editFormats() async throws {
    try await settle()
    var members: [[String: Int]] = Self.formats.map { _ in ["a": 0, "b": 0, "c": 0, "d": 0, "e": 0]
    }
    var revisions: [Int64] = []
    for _ in 0..<5 {
      for _ in 0..<3 {
        let name: String = pick(["a", "b", "c", "d", "e"])
        members[pick([0, 1, 2])][name] = name != "c" && chance(oneIn: 4) ? nil : pick([0, 1, 2, 3])
      }
      for (file, keys) in zip(Self.formats, members) {
        try git.write(["\(directory)config/\(file)": Self.text(of: file, keys: keys)])
      }
      try git.write([directory + ".github/workflows/ci.yaml": "version: \(newValue())\n"])
      try commit("Tune" + Self.trailer)
      revisions += try await reconcile().revisions
    }
    guard checksItself else { return }
    let current: [String: String] = values()
    for (previous, revision) in zip(revisions, revisions.dropFirst())
    where values(at: previous) != values(at: revision) {
      let before: [String: String] = values(at: previous)
      let after: [String: String] = values(at: revision)
      var expected: [String: String]? = current
      for key in Set(before.keys).union(after.keys) where before[key] != after[key] {
        expected?[key] = before[key]
        if ![before[key], after[key]].contains(current[key]) { expected = nil }
      }
      let undone: [String: String]? = try await result(of: .undo(.revision(revision)))
      try #require(
        undone == expected, "undoing the change from \(before) to \(after) in \(current)")
      try #require(await result(of: .restore(.revision(previous))) == before)
    }
  }

  /// Returns nil if the rollback is refused.
  private func result(of goal: RollbackRequest.Goal) async throws -> [String: String]? {
    do {
      let commit: CommitID = try await plan(goal).commit
      let paths: [Substring] = try git.run("diff", "--name-only", "HEAD", commit.text).split(
        separator: "\n")
      try #require(paths.allSatisfy { $0.hasPrefix(directory + "config/") })
      return try values(of: commit)
    } catch GitError.conflicts, is OperationError {
      return nil
    }
  }

  private static func text(of file: String, keys: [String: Int]) -> String {
    let members: [(key: String, value: Int)] = keys.sorted { $0.key < $1.key }
    guard file.hasSuffix(".json") else {
      return members.map { "\($0.key)\(file.hasSuffix(".toml") ? " =" : ":") \($0.value)\n" }
        .joined()
    }
    return "{\n" + members.map { "  \"\($0.key)\": \($0.value)" }.joined(separator: ",\n") + "\n}\n"
  }
}
