import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// A table of situations for all commands that write a commit, in every layout of sources and clusters.
@Suite(.onSeparateThreads) struct SituationTests {
  typealias Layout = Deployment.Layout

  enum Situation: Sendable {
    /// The command changes a key that both environments inherit.
    case sharedKey
    /// The same, with `--context`.
    case sharedKeyInOneCluster
    /// The same, while staging is suspended.
    case sharedKeyBesideSuspension
    /// The command changes only a key of production, while staging is suspended.
    case ownKeyBesideSuspension
    /// The command changes only a key of production, and the branch has a commit that staging has rejected.
    case ownKeyAfterRejection
  }

  enum Ending: Equatable, Sendable {
    /// The exit code is 0. The payload lists the environments whose key has changed by then.
    case live(in: [String])
    /// The commit is pushed, and the command fails.
    case pushed(OperationError.Kind)
    /// Nothing is written.
    case refused
    /// The console offers the pull request.
    case offered
  }

  /// An ending, and a part of the messages.
  struct Expectation: Sendable {
    let ending: Ending
    let text: String

    init(_ ending: Ending, saying text: String = "") {
      self.ending = ending
      self.text = text
    }
  }

  struct Row: Sendable, CustomTestStringConvertible {
    let situation: Situation
    let layout: Layout
    /// For `set`, `unset` and `secret seal`.
    let edits: Expectation
    /// Nil if it is the same as for edits.
    var rollback: Expectation?
    var console: Expectation = .init(.offered)

    var testDescription: String { "\(situation) with \(layout)" }
  }

  private static let both: Ending = .live(in: ["production", "staging"])
  private static let production: Ending = .live(in: ["production"])
  private static let ignoresDev = Expectation(
    .pushed(.unknown), saying: "ignoring 'configsync dev'")
  private static let namesOtherKey = Expectation(.offered, saying: "/staging/api/a")
  private static let namesRejection = Expectation(.offered, saying: "rejected commit")

  static let table: [Row] = [
    Row(situation: .sharedKey, layout: .oneSource, edits: .init(both)),
    Row(
      situation: .sharedKey, layout: .twoSources,
      edits: .init(both, saying: "(sources production, staging)"), console: namesOtherKey),
    Row(
      situation: .sharedKey, layout: .twoClusters,
      edits: .init(both, saying: "staging in context stage"), console: namesOtherKey),
    Row(
      situation: .sharedKey, layout: .unreachable,
      edits: .init(.pushed(.unknown), saying: "no reachable source publishes /staging/api/a"),
      console: namesOtherKey),
    Row(
      situation: .sharedKey, layout: .currentUnreachable,
      edits: .init(.pushed(.unknown), saying: "not confirmed")),
    Row(situation: .sharedKey, layout: .dev, edits: ignoresDev),
    Row(
      situation: .sharedKeyInOneCluster, layout: .twoClusters,
      edits: .init(production, saying: "this cluster doesn't publish /staging/api/a")),
    Row(
      situation: .sharedKeyInOneCluster, layout: .unreachable,
      edits: .init(production, saying: "context stage is unreachable")),
    Row(
      situation: .sharedKeyBesideSuspension, layout: .twoSources,
      edits: .init(.pushed(.refused), saying: "suspended")),
    Row(
      situation: .sharedKeyBesideSuspension, layout: .twoClusters,
      edits: .init(.pushed(.refused), saying: "--context stage")),
    Row(situation: .ownKeyBesideSuspension, layout: .twoSources, edits: .init(production)),
    Row(situation: .ownKeyBesideSuspension, layout: .twoClusters, edits: .init(production)),
    Row(
      situation: .ownKeyBesideSuspension, layout: .unreachable,
      edits: .init(production, saying: "context stage is unreachable")),
    Row(
      situation: .ownKeyAfterRejection, layout: .oneSource,
      edits: .init(.pushed(.refused), saying: "rejected commit"), rollback: .init(production),
      console: namesRejection),
    Row(situation: .ownKeyAfterRejection, layout: .twoSources, edits: .init(production)),
    Row(situation: .ownKeyAfterRejection, layout: .twoClusters, edits: .init(production)),
    Row(
      situation: .ownKeyAfterRejection, layout: .currentUnreachable,
      edits: .init(.pushed(.unknown), saying: "not confirmed")),
    Row(
      situation: .ownKeyAfterRejection, layout: .unreachable,
      edits: .init(production, saying: "its sources were not checked")),
    Row(
      situation: .ownKeyAfterRejection, layout: .dev, edits: ignoresDev, console: namesRejection),
  ]

  @Test(arguments: table, Deployment.Command.allCases)
  func eachCommandEndsAsTheTableSays(row: Row, command: Deployment.Command) async throws {
    let deployment = try await Deployment(row.layout)
    let isOwn: Bool = [.ownKeyBesideSuspension, .ownKeyAfterRejection].contains(row.situation)
    let target: Deployment.Target = isOwn ? .own : .shared
    let run: () async throws -> DeliveryOutcome? = try await deployment.prepare(
      command, on: target, isNarrowed: row.situation == .sharedKeyInOneCluster)
    try await disturbStaging(of: deployment, in: row.situation)
    let tip: CommitID = try deployment.remoteTip()

    var ending: Ending = .offered
    do {
      if let outcome: DeliveryOutcome = try await run() {
        deployment.note(outcome.message)
        #expect(outcome.isLive == (outcome.failure == nil))
        let changed: [String] = (isOwn ? ["production"] : ["production", "staging"]).filter {
          deployment.value(of: target.key.replacing("production", with: $0)) == command.value
        }
        ending = outcome.failure.map(Ending.pushed) ?? .live(in: changed)
      }
    } catch let error as OperationError {
      deployment.note(error.description)
      ending = .refused
    }

    let expected: Expectation =
      command == .console
      ? row.console : command == .rollback ? row.rollback ?? row.edits : row.edits
    #expect(ending == expected.ending, "\(deployment.notes)")
    #expect(
      expected.text.isEmpty || deployment.notes.contains(expected.text), "\(deployment.notes)")
    #expect(try (deployment.remoteTip() == tip) == [.refused, .offered].contains(ending))
    try await deployment.poll()
    #expect(deployment.value(of: "/staging/db/a") != "doubtful")
  }

  private func disturbStaging(of deployment: Deployment, in situation: Situation) async throws {
    let sourceOperator = SourceOperator(deployment.staging.store, clock: .system)
    let name: String = deployment.sourceName(of: "staging")
    switch situation {
    case .sharedKey, .sharedKeyInOneCluster: return
    case .sharedKeyBesideSuspension, .ownKeyBesideSuspension:
      _ = try await sourceOperator.setSuspended(true, of: name, by: "ola", reason: "incident")
    case .ownKeyAfterRejection:
      _ = try await sourceOperator.reject(
        deployment.push(["staging/db"], "doubtful"), of: name, by: "ola", reason: "no")
    }
    try await deployment.poll()
  }
}
