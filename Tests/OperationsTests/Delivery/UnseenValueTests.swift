import Checkout
import Compiler
import GitSource
import Operations
import TestSupport
import Testing

/// An edit publishes the value that the user's working tree suggests, or nothing.
@Suite(.onSeparateThreads) struct UnseenValueTests {
  enum Checkout: CaseIterable, Sendable {
    case current
    /// The remote has a newer value of the copied key.
    case behind
    /// The remote has only other changes.
    case behindElsewhere
    case withUnpushedCommit
    case withUncommittedEdit
  }

  @Test(arguments: Checkout.allCases) func aCopyIsRefusedUnlessItsValueWasSeen(checkout: Checkout)
    async throws
  {
    let deployment = try await Deployment(.oneSource)
    try await deployment.ship(["staging/db"], "tested")
    switch checkout {
    case .current: break
    case .behind, .behindElsewhere:
      try await deployment.ship([checkout == .behind ? "staging/db" : "base/api"], "newer")
      try deployment.git.run("reset", "-q", "--hard", "HEAD^")
    case .withUnpushedCommit: try deployment.git.commit(["staging/db.yaml": "a: local\n"], "Local")
    case .withUncommittedEdit: try deployment.git.write(["staging/db.yaml": "a: local\n"])
    }
    let request = KeyRequest(assignments: [
      .init(key: "/production/db/a", value: .copy(from: "/staging/db/a"))
    ])
    guard [.current, .behindElsewhere].contains(checkout) else {
      let refusal: OperationError? = await #expect(throws: OperationError.self) {
        try await deployment.edit(request)
      }
      #expect(refusal?.description.contains("gives /staging/db/a another value") == true)
      #expect(deployment.value(of: "/production/db/a") == "old")
      return
    }
    #expect(try await deployment.edit(request).isLive)
    #expect(deployment.value(of: "/production/db/a") == "tested")
  }

  /// An edit of `/production/db/x`, the files that the user has, and a colleague's later push.
  struct Row: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let value: KeyRequest.Value
    let seen: [String: String]
    let pushed: [String: String]
  }

  static let table: [Row] = [
    Row(
      testDescription: "the copied key refers to a changed one",
      value: .copy(from: "/staging/db/x"),
      seen: ["staging/db.yaml": "x: ${./y}\ny: 20\n", "production/db.yaml": "y: 30\n"],
      pushed: ["staging/db.yaml": "x: ${./y}\ny: 1\n"]),
    Row(
      testDescription: "the copy refers to a changed key", value: .copy(from: "/staging/db/x"),
      seen: ["staging/db.yaml": "x: ${./y}\ny: 20\n", "production/db.yaml": "y: 30\n"],
      pushed: ["production/db.yaml": "y: 1\n"]),
    Row(
      testDescription: "the copy replaces a changed list", value: .copy(from: "/staging/db/x"),
      seen: ["staging/db.yaml": "x: [a]\n", "production/db.yaml": "x: [b]\n"],
      pushed: ["production/db.yaml": "x: [b, c]\n"]),
    Row(
      testDescription: "the default has changed", value: .unset,
      seen: ["base/db.yaml": "x: 5\n", "production/db.yaml": "x: 9\ny: 1\n"],
      pushed: ["base/db.yaml": "x: 1\n"]),
  ]

  @Test(arguments: table) func anOutdatedCheckoutIsRefusedUntilItIsPulled(row: Row) async throws {
    let deployment = try await Deployment(.oneSource)
    for files in [row.seen, row.pushed] { try deployment.git.commit(files, "Change") }
    try deployment.git.run("push", "-q")
    try await deployment.poll()
    try deployment.git.run("reset", "-q", "--hard", "HEAD^")
    let request = KeyRequest(assignments: [.init(key: "/production/db/x", value: row.value)])
    let refusal: OperationError? = await #expect(throws: OperationError.self) {
      try await deployment.edit(request)
    }
    #expect(refusal?.description.contains("'git pull'") == true)
    try deployment.git.run("pull", "-q")
    #expect(try await deployment.edit(request).isLive)
  }
}
