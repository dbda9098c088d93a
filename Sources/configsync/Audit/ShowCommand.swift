import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Reconciler

struct ShowCommand: AsyncParsableCommand {
  private struct Change: Encodable {
    var key: String
    var kind: String
    var value: PrintedValue?
    var previous: PrintedValue?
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
      let records = try await client.records()
      let refusal = records.refusals.first { refusal in
        name.count >= 7 && refusal.record.facts.commit.text.hasPrefix(name)
      }
      let isApplied = records.commits.contains { $0.record.facts.commit.text.hasPrefix(name) }
      let revision =
        if let refusal, !isApplied { refusal.revision } else {
          try await client.revision(named: name)
        }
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
      } catch let error as ClientError where error.description.contains("permission denied") {
        // Few may read keys without a leading slash, and few have any.
        try await collect(below: "/")
      }
      let changes = collected.events.filter {
        !$0.key.starts(with: Array(ReservedKeys.prefix.utf8))
      }
      let commit = records.commitsByRevision[revision]
      let users = try await client.users(
        behind: changes.prefix(1).map { ($0.key, revision) }, records.commitsByRevision)
      let shown = Shown(
        change: PrintedCommit(revision: revision, commit, by: users[revision]?.values.first),
        keys: changes.map(Self.change),
        event: commit == nil ? records.event(at: revision) : nil,
        access: records.accessChanges(at: revision))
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

  private static func change(_ event: ClientEvent) -> Change {
    Change(
      key: String(decoding: event.key, as: UTF8.self), kind: event.kind == .put ? "put" : "delete",
      value: event.kind == .put ? PrintedValue(event.value) : nil,
      previous: event.previous.map { PrintedValue($0) })
  }

  private func show(_ event: ClientEvent) {
    let key = printableLine(event.key)
    let (old, new) = (event.previous.map { printableLine($0) }, printableLine(event.value))
    switch (event.kind, old) {
    case (.put, nil): print("  + \(key) = \(new)")
    case (.put, let old?): print("  ~ \(key) = \(old) → \(new)")
    case (.delete, let old): print("  - \(key)\(old.map { " = \($0)" } ?? "")")
    }
  }
}
