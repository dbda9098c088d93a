import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Reconciler
import Records

/// Flags that name a source, and the operator and reason to record.
struct OperatorOptions: ParsableArguments {
  @Option(help: "The source's name in the store.")
  var source = OperatorOptions.standardSource

  @Option(name: [.long, .customShort("m")], help: "The reason. It is recorded.")
  var reason: String

  @Option(help: "The operator's name. Default: the user of --user, or of this machine.")
  var by: String?

  /// The source that CONFIGSYNC_SOURCE names. For 'server' the variable may hold a URL or a path,
  /// which is ignored here.
  private static var standardSource: String {
    environment("SOURCE").flatMap { $0.isEmpty || $0.contains("/") ? nil : $0 } ?? "default"
  }

  func validate() throws {
    guard !reason.trimmingCharacters(in: .whitespaces).isEmpty else {
      throw ValidationError("--reason needs a text")
    }
    guard SourceName.isValid(source) else {
      throw ValidationError("--source is \(SourceName.rule)")
    }
    guard reason.utf8.count <= 4096, (by ?? "").utf8.count <= 256 else {
      throw ValidationError("--reason has at most 4096 bytes, and --by 256")
    }
  }

  func name(_ cluster: ClusterOptions) -> String {
    if let by, !by.isEmpty { return by }
    return cluster.operatorName
  }
}

struct SuspendCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "suspend", abstract: "Stop applying the commits of a source, until 'resume'.",
    discussion: """
      Every reconciler of the source obeys as soon as the command returns.

      Example:
        configsync suspend --source acme --reason 'incident 42'
      """)

  @OptionGroup var who: OperatorOptions
  @Flag(help: "Accept a source that the store does not know yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    try await who.setSuspended(true, isNew: new, cluster)
    try form.show(SuspensionAnswer(source: who.source, suspended: true, by: who.name(cluster))) {
      print("source \(who.source) is suspended by \(printableLine(who.name(cluster)))")
    }
  }
}

struct ResumeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Apply the commits of a suspended source again.",
    discussion: """
      Example:
        configsync resume --source acme --reason 'incident 42 is over'
      """)

  @OptionGroup var who: OperatorOptions
  @Flag(help: "Accept a source that the store does not know yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    try await who.setSuspended(false, isNew: new, cluster)
    try form.show(SuspensionAnswer(source: who.source, suspended: false, by: who.name(cluster))) {
      print("source \(who.source) is resumed by \(printableLine(who.name(cluster)))")
    }
  }
}

/// JSON output of `suspend` and `resume`.
private struct SuspensionAnswer: Encodable {
  var source: String
  var suspended: Bool
  var by: String
}

extension OperatorOptions {
  /// - Parameter isNew: true if the source may be unknown, as before its first commit.
  fileprivate func setSuspended(
    _ isSuspended: Bool, isNew: Bool, _ cluster: ClusterOptions
  ) async throws {
    let (source, who, reason) = (source, name(cluster), reason)
    try await cluster.withClient { client in
      if !isNew {
        try await client.checkSource(
          source, or: "nothing was changed; --new accepts one that is yet to come")
      }
      try await SourceOperator(EtcdConfigTarget(client), clock: .system)
        .setSuspended(isSuspended, of: source, by: who, reason: reason)
    }
  }
}

extension ConfigClient {
  /// Checks that the store knows a source.
  ///
  /// - Throws: `CommandFailure` with the most similar name.
  func checkSource(_ name: String, or way: String) async throws {
    let known = try await records().sources()
    guard !known.contains(name) else { return }
    let near = Spelling.nearest(to: name, among: known).map { "did you mean '\($0)'? " } ?? ""
    throw CommandFailure(
      .unknown, "the store has no source '\(name)': \(near)\(way)")
  }
}

struct RejectCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reject", abstract: "Mark a commit so that it is skipped.",
    discussion: """
      A later commit is applied, and contains the changes unless it reverts them.

      Exit code 1: the commit was applied already.

      Example:
        configsync reject 4f9d0c1 --reason 'breaks the load balancer'
      """)

  @Argument(help: "The commit: its whole id, or what the repository knows it by.")
  var commit: String
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var who: OperatorOptions
  @Flag(help: "Accept a source that the store does not know yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let id: CommitID
    if let whole = CommitID(commit) {
      id = whole
    } else {
      do {
        id = try repository.open().resolve(commit)
      } catch let error as GitError {
        throw CommandFailure(.unknown, "\(error)")
      }
    }
    let (source, name, reason, isNew) = (who.source, who.name(cluster), who.reason, new)
    try await cluster.withClient { client in
      if !isNew {
        try await client.checkSource(
          source, or: "nothing was changed; --new accepts one that is yet to come")
      }
      try await SourceOperator(EtcdConfigTarget(client), clock: .system)
        .reject(id, of: source, by: name, reason: reason)
    }
    try form.show(["source": source, "commit": id.text, "by": name]) {
      print("commit \(id.short) is skipped by source \(source) from now on")
    }
  }
}
