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
    var value: PrintedValue?
    var previous: PrintedValue?
    var diff: ValueDiff?
  }
  private struct Shown: Encodable {
    var change: PrintedCommit
    var keys: [Change]
    /// The record that the program itself wrote at the revision, if there is no commit.
    var event: RecordedEvent?
    /// Changes of what users may do.
    var access: [AccessDifference]
  }

  static let configuration = CommandConfiguration(
    commandName: "show", abstract: "Show what a revision, or a commit, changed.",
    discussion: """
      Examples:
        configsync show 42
        configsync show 3f2a91c
      """)

  @Argument(help: "A revision, or a commit that the store has applied or refused.")
  var name: String
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let name = name
    let (shown, events) = try await cluster.withReadingClient { client in
      let records: RecordReader = client.records()
      let revision: Int64 = try await Self.revision(named: name, in: client)
      let now = try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision
      guard revision <= now, revision > 1 else {
        throw CommandFailure(.no, "there is no revision \(revision): the newest is \(now)")
      }
      let collected = Collector()
      func collect(below prefix: String) async throws {
        try await client.history(
          of: .prefix(Array(prefix.utf8)), from: revision, through: revision, secrets: .hidden
        ) { collected.add($0.events) }
      }
      do {
        try await collect(below: "")
      } catch let error as ClientError where error.cause == .permissionDenied {
        // Few may read keys without a leading slash, and few have any.
        try await collect(below: "/")
      }
      let changes = collected.events.filter {
        !$0.key.starts(with: Array(ReservedKeys.prefix.utf8))
      }
      let commits: [Int64: AppliedCommit] = try await records.commits(at: [revision])
      let written: [SourceRecord] = try await records.records(writtenAt: revision)
      let commit: AppliedCommit? = commits[revision]
      let users = try await client.users(
        behind: changes.prefix(1).map { ($0.key, revision) }, commits)
      let shown = Shown(
        change: PrintedCommit(revision: revision, commit, by: users[revision]?.values.first),
        keys: changes.map(Self.change),
        event: commit == nil ? written.compactMap(RecordedEvent.init).first : nil,
        access: written.compactMap(\.accessChanges).first ?? [])
      return (shown, changes)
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
      }
      for event in events { show(event) }
      for change in shown.access { print("  \(printableLine(change.text))") }
    }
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

  private static func change(_ event: ClientEvent) -> Change {
    Change(
      key: String(decoding: event.key, as: UTF8.self), kind: event.kind == .put ? "put" : "delete",
      value: event.kind == .put ? PrintedValue(event.value) : nil,
      previous: event.previous.map { PrintedValue($0) },
      diff: ValueChange.report(old: event.previous, new: event.kind == .put ? event.value : nil))
  }

  private func show(_ event: ClientEvent) {
    let key = printableLine(event.key)
    let change: ValueChange = ValueChange(
      old: event.previous, new: event.kind == .put ? event.value : nil)
    for line in change.lines(key: key, .plain) { print("  " + line) }
  }
}
