import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Records
import StoreModel

struct ShowCommand: AsyncParsableCommand {
  private struct Change: Encodable {
    var key: String
    var kind: String
    var value: PastValue?
    var previous: PastValue?
    var diff: ValueDiff?
    /// True if the store has compacted one of the values, and it was read from Git; otherwise nil.
    var fromGit: Bool?
    var types: TypeChange?
  }
  private struct Shown: Encodable {
    var change: PrintedCommit
    var keys: [Change]
    /// The record that the program itself wrote at the revision, if there is no commit.
    var event: RecordedEvent?
    /// Changes of what users may do.
    var access: [AccessDifference]
    /// True if the store has compacted the revision, so that `keys` come from its record.
    var isCompacted: Bool
    /// False if the revision may have changed more keys than `keys`.
    var isComplete: Bool
  }

  static let configuration = CommandConfiguration(
    commandName: "show", abstract: "Show the changes in a revision or commit.",
    discussion: """
      Compacted values are read from the repository, if it contains their commits.

      Examples:
        configsync show 42
        configsync show 3f2a91c
      """)

  @Argument(help: "A revision, or an applied or refused commit.")
  var name: String
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (shown, found) = try await cluster.withReadingClient { [self] client in
      try await read(from: client)
    }
    try form.show(shown) {
      if let event = shown.event {
        let (commit, by) = (
          event.commit.map { " " + $0.prefix(9) } ?? "", event.by ?? "the reconciler"
        )
        print(
          printableLine(
            "revision \(event.revision)  \(event.event)\(commit) of source \(event.source), by \(by): \(event.message)"
          ))
      } else {
        print("revision \(shown.change.revision)  \(shown.change.cells.joined(separator: "  "))")
        if let subject = shown.change.subject { print("    \(printableLine(subject))") }
        if let rollout = shown.change.rollout { print("    \(printableLine(rollout.summary))") }
      }
      for line in found.changes.flatMap(\.lines) { print("  " + line) }
      for change in shown.access { print("  \(printableLine(change.text))") }
    }
    let revision: Int64 = shown.change.revision
    if !found.isComplete {
      printError(
        "configsync: revision \(revision) was compacted, and not all of its keys were recorded: it may have changed more"
      )
    }
    if shown.change.commit != nil { noteOrigin(of: found.changes.flatMap { [$0.old, $0.new] }) }
  }

  private func read(from client: ConfigClient) async throws -> (Shown, RevisionChanges) {
    let records: RecordReader = client.records()
    let revision: Int64 = try await Self.revision(named: name, in: client)
    let now = try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision
    guard revision <= now, revision > 1 else {
      throw CommandFailure(.no, "revision \(revision) does not exist: the latest is \(now)")
    }
    let commits: [Int64: AppliedCommit] = try await records.commits(at: [revision])
    let entry: AuditEntry? = try await records.entries(at: [revision])[revision]
    let written: [SourceRecord] = try await records.records(writtenAt: revision)
    var found: RevisionChanges = try await RevisionChanges(
      at: revision, now: now, entry: entry, hasRecord: entry != nil || !written.isEmpty, in: client)
    if found.isCompacted, let entry {
      try await found.recover(entry, from: try CommitValues(repository), in: client)
    } else if !found.isComplete, found.changes.isEmpty {
      throw CommandFailure(
        .unknown,
        "revision \(revision) was compacted and has no record, so its changes are unknown")
    }
    // A manual write may have replaced a secret of any source.
    let sources: [String] = entry == nil ? try await records.sources() : []
    found.seal(by: try await records.lineage(of: commits.values, andHeadsOf: sources))
    found.addTypes(from: entry)
    let commit: AppliedCommit? = commits[revision]
    let users = try await client.users(
      behind: found.changes.prefix(1).map { ($0.key, revision) }, commits)
    let shown: Shown = Shown(
      change: PrintedCommit(revision: revision, commit, by: users[revision]?.values.first),
      keys: found.changes.map(Self.change),
      event: commit == nil ? written.compactMap(RecordedEvent.init).first : nil,
      access: written.compactMap(\.accessChanges).first ?? [], isCompacted: found.isCompacted,
      isComplete: found.isComplete)
    return (shown, found)
  }

  /// Returns the revision of an applied commit, or else that of the record of a refused one.
  private static func revision(named name: String, in client: ConfigClient) async throws -> Int64 {
    let records: RecordReader = client.records()
    if name.count >= 7, let refusal = try await records.refusals(startingWith: name).first,
      try await records.commits(startingWith: name).isEmpty
    {
      return refusal.revision
    }
    return try await client.revision(named: name)
  }

  private static func change(_ change: RevisionChanges.Change) -> Change {
    Change(
      key: String(decoding: change.key, as: UTF8.self),
      kind: change.new == .absent ? "delete" : "put", value: change.new.ifPresent,
      previous: change.old.ifPresent,
      diff: ValueChange.report(old: change.old.bytes, new: change.new.bytes),
      fromGit: change.old.isFromGit || change.new.isFromGit ? true : nil, types: change.types)
  }
}
