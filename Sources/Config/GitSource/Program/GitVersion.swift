import Synchronization

/// The oldest Git that can fetch into a mirror. Older ones ignore `GIT_CONFIG_GLOBAL`, which has its settings.
enum GitVersion {
  private static let minimum: [Int] = [2, 32]
  private static let hasPassed = Atomic<Bool>(false)

  /// Asks Git for its version, until that has been accepted once.
  static func check() async throws {
    guard !hasPassed.load(ordering: .relaxed) else { return }
    let outcome: ChildProgram.Outcome = try await ChildProgram(
      purpose: "run git", name: "git", arguments: ["--version"], deadline: .seconds(60)
    ).run()
    try check(output: String(decoding: outcome.output, as: UTF8.self))
    hasPassed.store(true, ordering: .relaxed)
  }

  /// Output without a version, as from a wrapper, is accepted.
  static func check(output: String) throws(GitError) {
    let found: [Int] = output.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
    guard found.count == 2, found.lexicographicallyPrecedes(minimum) else { return }
    throw .failed(
      operation: "fetch",
      reason:
        "this needs Git \(minimum[0]).\(minimum[1]) or later, but 'git' has version \(found[0]).\(found[1])"
    )
  }
}
