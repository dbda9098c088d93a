import ArgumentParser
import ConfigSyncClient
import Daemon
import Foundation
import Reconciler
import RecordModel
import Records

/// Flags of the commands that change a rollout.
struct RolloutChangeOptions: ParsableArguments {
  @Option(help: "The source's name in the store. Default: the store's only source.")
  var source: String?
  @Option(name: [.long, .customShort("m")], help: "The reason, recorded in the audit trail.")
  var reason: String?
  @Option(help: "The operator's name. Default: the name in --user, or the local user name.")
  var by: String?
  @Option(help: "How long to wait for the reconciler.")
  var timeout: TimeSpan = TimeSpan(.seconds(60))
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  var operatorName: String { cluster.operatorName(given: by) }

  func validate() throws { try OperatorOptions.validate(source: source, reason: reason, by: by) }

  /// Runs a change, and prints its result.
  fileprivate func perform(_ change: @Sendable (RolloutControl) async throws -> RolloutChange)
    async throws
  {
    let result: RolloutChange = try await cluster.withClient { client in
      var named: String? = source ?? OperatorOptions.environmentSource
      if named == nil { named = try await client.filteredSourceWithRollout() }
      let name: String = try await OperatorOptions.existingSource(named: named, in: client)
      return try await change(RolloutControl(client: client, source: name, options: self))
    }
    try form.show(result) { print(printableLine(result.message)) }
  }
}

extension RolloutCommand {
  struct Approve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "approve",
      abstract: "Approve a commit's current step, or skip the rest of its rollout.",
      discussion: """
        Exits with 1 if the commit is not awaiting approval or, with --skip, can't be applied. \
        Exits with 2 if no reconciler responds in time.

        Examples:
          configsync rollout approve 9c1f2ab
          configsync rollout approve 9c1f2ab --skip --reason 'fixes incident 42'
        """, aliases: ["promote"])

    @Argument(help: "A commit ID, or any name that resolves to one in the repository.")
    var commit: String
    @Flag(help: "Apply the commit now, even if its rollout has failed. Requires --reason.")
    var skip: Bool = false
    @Flag(help: "With --skip, also apply earlier commits that have not passed their rollout.")
    var withEarlier: Bool = false
    @OptionGroup var options: RolloutChangeOptions

    func validate() throws {
      if skip, options.reason == nil { throw ValidationError("--skip requires --reason") }
      if withEarlier, !skip { throw ValidationError("--with-earlier requires --skip") }
    }

    func run() async throws {
      try await options.perform { control in
        skip
          ? try await control.skip(commit, withEarlier: withEarlier)
          : try await control.approve(commit)
      }
    }
  }

  struct Abort: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "abort", abstract: "Fail a staged commit and withdraw it from its canaries.",
      discussion: """
        Later commits are held until one reverts or fixes it. Requires --reason.

        Exits with 1 if the commit is neither staged nor queued, for example because it has been applied.

        Example:
          configsync rollout abort 9c1f2ab --reason 'latency doubled'
        """)

    @Argument(help: "A commit ID, or any name that resolves to one in the repository.")
    var commit: String
    @OptionGroup var options: RolloutChangeOptions

    func validate() throws {
      if options.reason == nil { throw ValidationError("--reason is required") }
    }

    func run() async throws { try await options.perform { try await $0.abort(commit) } }
  }

  struct Retry: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "retry",
      abstract: "Lift the hold after a failed rollout, and start again from the first step.",
      discussion: """
        Use it after a false alarm, or after a fix in another key. Requires --reason.

        Exits with 1 if the commit has neither failed nor been held, and 2 if no reconciler \
        responds in time.

        Example:
          configsync rollout retry --reason 'Prometheus was down'
        """)

    @Argument(help: "The first commit to release from the hold. Default: the latest.")
    var commit: String?
    @OptionGroup var options: RolloutChangeOptions

    func validate() throws {
      if options.reason == nil { throw ValidationError("--reason is required") }
    }

    func run() async throws { try await options.perform { try await $0.retry(commit) } }
  }
}

/// The result of `rollout approve`, `abort` and `retry`, and its JSON.
struct RolloutChange: Encodable {
  var source: String
  var commit: CommitID
  /// `approve`, `skip`, `abort` or `retry`.
  var action: String
  var by: String
  /// The step that was approved.
  var step: Int?
  /// The revision at which a skip applied the commit.
  var revision: Int64?
  var message: String
}
