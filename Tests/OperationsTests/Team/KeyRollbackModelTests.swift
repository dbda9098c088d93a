import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// People edit single keys of earlier commits, in all layers, and then roll those commits back.
///
/// If each key of a commit has either its value or the earlier one, the rollback never conflicts. It then restores those
/// keys, changes no other, and passes a freeze. If a key has a third value, it always conflicts.
@Suite(.onSeparateThreads) struct KeyRollbackModelTests {
  private static let first: Int = SourceModelTests.setting("MODEL_FIRST") ?? 1
  private static let seeds: Int = SourceModelTests.setting("MODEL_SEEDS") ?? 4

  @Test(.integration, arguments: first..<(first + seeds))
  func onlyAThirdValueConflicts(seed: Int) async throws {
    let team = try Team(seed: seed)
    try await team.addLayers()
    for _ in 1...4 { try await team.rollBackEditedLaunch() }
  }
}

extension Team {
  private static let names: [String] = ["a", "b", "c", "t/a", "t/b"]

  /// Adds a service in each format, which `live` inherits from `base`.
  fileprivate func addLayers() async throws {
    let settings: String = try git.run("show", "HEAD:\(directory)configsync.yaml")
    let values: [String] = (0..<10).map { _ in newValue() }
    try git.write([
      directory + "configsync.yaml": settings + "\nlayers: {live: [base]}\n",
      directory + "config/live/own.yaml": "a: \(newValue())\n",
      directory + "config/base/y.yaml":
        "a: \(values[0])\nb: \(values[1])\nc: \(values[2])\nt:\n  a: \(values[3])\n  b: \(values[4])\n",
      directory + "config/base/j.json":
        #"{"a": "\#(values[5])", "b": "\#(values[6])", "c": "\#(values[7])", "t": {"a": "\#(values[8])", "b": "\#(values[9])"}}"#,
    ])
    try commit("Add layers")
    try #require(await runDaemon().isTipLive)
  }

  fileprivate func rollBackEditedLaunch() async throws {
    let all: [String] = ["y", "j"].flatMap { file in Self.names.map { "/live/\(file)/\($0)" } }
    let keys: [String] = Set((0...pick([0, 2, 4])).map { _ in pick(all) }).sorted()
    let before: [String: String] = values()
    let launch: CommitID = try set(keys.map { ($0, newValue()) })
    try #require(await runDaemon().isTipLive)
    var expected: [String: String] = before
    let third: String? = chance(oneIn: 5) ? pick(keys) : nil
    for key in all where key == third || chance(oneIn: 2) {
      if !keys.contains(key) || key == third { expected[key] = newValue() }
      try set([(key, #require(expected[key]))])
    }
    try #require(await runDaemon().isTipLive)
    // In a freeze, a later fix waits, and so does another team's change.
    let isFrozen: Bool = chance(oneIn: 2)
    calendar.isFrozen = isFrozen
    if isFrozen, let key: String = keys.first(where: { $0 != third && values()[$0] != before[$0] })
    {
      try set([(key, #require(before[key]))])
    }
    if isFrozen, let key: String = all.first(where: { !keys.contains($0) }) {
      try set([(key, newValue())])
    }
    try await runDaemon()
    do {
      try await git.run("merge", "-q", "--ff-only", plan(.undo(.name(launch.text))).commit.text)
      try #require(third == nil, "a third value was overwritten")
      try await runDaemon()
      try #require(values() == expected)
    } catch GitError.conflicts(_, let paths, let keys) {
      try #require(third != nil, "\(paths) conflict without a third value")
      try #require(keys == [third])
    }
    calendar.isFrozen = false
    try #require(await runDaemon().isTipLive)
  }

  /// Commits the edit that `set` makes.
  @discardableResult
  private func set(_ values: [(key: String, value: String)]) throws -> CommitID {
    let repository: GitRepository = try repository()
    let tree: SourceTree = try repository.tree(of: repository.resolve())
    let request = KeyRequest(assignments: values.map { .init(key: $0.key, value: .text($0.value)) })
    let edit = try KeyEdit(request, in: tree, cache: CompileCache())
    try repository.write(files: edit.files, of: edit.tree, replacing: tree)
    return try commit("Set " + values.map(\.key).joined(separator: ", "))
  }
}
