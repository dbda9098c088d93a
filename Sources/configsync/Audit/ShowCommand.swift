import Administration
import ArgumentParser
import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import RecordModel
import Records
import StoreModel

struct ShowCommand: AsyncParsableCommand {
  private struct Shown: Encodable {
    var change: PrintedCommit
    var keys: [PrintedKeyChange]
    /// The record that the program itself wrote at the revision, if there is no commit.
    var event: RecordedEvent?
    /// Changes of what users may do.
    var access: [AccessDifference]
    /// True if the store has compacted the revision, so that `keys` come from its record.
    var isCompacted: Bool
    /// False if the revision may have changed more keys than `keys`.
    var isComplete: Bool
    /// The recorded errors of a refused commit; otherwise nil.
    var findings: [RefusalRecord.Finding]?
    /// The failures of the commit's rollouts and the decisions about them, oldest first.
    var decisions: [RolloutEvent]
  }

  static let configuration = CommandConfiguration(
    commandName: "show", abstract: "Show the changes in a revision or commit.",
    discussion: """
      The commit may be applied, merged or refused. Without one, shows the latest change that you may read. \
      Compacted values are read from the repository, if it contains their commits.

      Examples:
        configsync show 42
        configsync show 3f2a91c
      """)

  @OptionGroup var point: PointOptions
  @Option(help: "The source to show a commit in. Default: the one whose keys it changed.")
  var source: String?
  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let (shown, found, unrelatedSource) = try await cluster.withReadingClient { [self] client in
      try await read(from: client)
    }
    try form.show(shown) {
      if let event = shown.event, shown.change.decision == nil {
        let commit: String = event.commit.map { " " + $0.prefix(9) } ?? ""
        let by: String = event.by ?? "the reconciler"
        print(
          printableLine(
            "revision \(event.revision)  \(event.event)\(commit) of source \(event.source), by \(by): \(event.message)"
          ))
      } else {
        print("revision \(shown.change.cells.joined(separator: "  "))")
        if !shown.change.summary.isEmpty { print("    \(shown.change.summary)") }
        for line in shown.change.bodyLines + shown.change.includedLines() { print(line) }
        if let rollout = shown.change.rollout, shown.decisions.last?.summary != rollout.summary {
          let lines: [String] = [rollout.summary] + UntestedParts(of: rollout).missingTests
          for line in lines { print("    \(printableLine(line))") }
        }
      }
      for event in shown.decisions { print(printableLine("    \(event.time)  \(event.summary)")) }
      for finding in shown.findings ?? [] {
        print(
          printableLine(
            "  \(finding.file):\(finding.line):\(finding.column): \(finding.message) [\(finding.code)]"
          ))
        guard let hint: String = finding.hint else { continue }
        print("    hint: " + printableLine(ClusterOptions.addressing(hint)))
      }
      // Keys name their origin only if the revision has several.
      let isMixed: Bool = shown.keys.contains {
        $0.author != shown.change.author || $0.cause != .commit
      }
      for (change, key) in zip(found.changes, shown.keys) {
        for line in change.lines { print("  " + line) }
        guard isMixed, shown.change.kind != .manual, let commit: String = key.commit else {
          continue
        }
        let cause: String = key.cause == .rewrite ? "\(key.cause.label); " : ""
        print(
          "      \(cause)value by \(printableLine(key.author ?? "an unknown author")), \(commit.prefix(9))"
        )
      }
      for change in shown.access { print("  \(printableLine(change.text))") }
    }
    let revision: Int64 = shown.change.revision
    if let source: String = unrelatedSource {
      printError("configsync: " + printableLine(elsewhere(than: source)))
    } else if found.isRestricted {
      printError("configsync: showing only the keys that this user may read")
    }
    if !found.isComplete {
      printError(
        "configsync: revision \(revision) was compacted, and not all of its keys were recorded: it may have changed more"
      )
    }
    if shown.change.commit != nil { noteOrigin(of: found.changes.flatMap { [$0.old, $0.new] }) }
  }

  /// Says that a commit is another source's.
  private func elsewhere(than source: String) -> String {
    let others: [String] = cluster.connection.otherContexts
    return "the commit doesn't concern source \(source)"
      + (others.isEmpty
        ? ""
        : ". For the group's other clusters, pass --context " + others.joined(separator: " or "))
  }

  /// - Returns: as its last part, the revision's source if the commit doesn't concern it.
  private func read(from client: ConfigClient) async throws -> (Shown, RevisionChanges, String?) {
    let records: RecordReader = client.records()
    if let source { try await client.checkSource(source, or: "see 'configsync source list'") }
    let revision: Int64 = try await revision(in: client)
    let now = try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision
    guard revision <= now, revision > 1 else {
      throw CommandFailure(.no, "revision \(revision) does not exist: the latest is \(now)")
    }
    let commits: [Int64: AppliedCommit] = try await records.commits(at: [revision])
    let entry: AuditEntry? = try await records.entries(at: [revision])[revision]
    let written: [SourceRecord] = try await records.records(writtenAt: revision)
    var found: RevisionChanges = try await RevisionChanges(
      at: revision, now: now, entry: entry, hasRecord: entry != nil || !written.isEmpty,
      user: cluster.operatorName, in: client, compiling: repository.compiler(of: records))
    // A manual write may have replaced a secret of any source.
    let sources: [String] = entry == nil ? try await records.sources() : []
    let decisions: [Decision] =
      found.changes.isEmpty
      ? try await records.decisions(of: sources, in: revision...revision, limit: 1) : []
    guard found.isComplete || entry != nil || !found.changes.isEmpty || !decisions.isEmpty else {
      throw CommandFailure(
        .unknown,
        "revision \(revision) was compacted and has no record, so its changes are unknown")
    }
    let origins: [PrintedCommit] = try await found.prepareOutput(at: revision, entry: entry)
    let commit: AppliedCommit? = commits[revision]
    let unrecorded: PrintedCommit =
      origins.first ?? entry.map(PrintedCommit.init)
      ?? PrintedCommit(revision: revision, decision: decisions.first)
    let shown: Shown = Shown(
      change: commit == nil ? unrecorded : entry.map(PrintedCommit.init) ?? unrecorded,
      keys: zip(found.changes, origins).map(PrintedKeyChange.init),
      event: commit == nil ? written.compactMap(RecordedEvent.init).first : nil,
      access: written.compactMap(\.accessChanges).first ?? [], isCompacted: found.isCompacted,
      isComplete: found.isComplete && !found.isRestricted,
      findings: try await findings(of: entry, in: records),
      decisions: try await records.rolloutEvents(of: entry))
    return (shown, found, entry?.isUnrelated == true ? entry?.source : nil)
  }

  private func findings(of entry: AuditEntry?, in records: RecordReader) async throws
    -> [RefusalRecord.Finding]?
  {
    guard let entry, let refusal: RefusalRecord = entry.refusal else { return nil }
    return try await
      (records.status(of: entry.source)?.redacting(refusal, at: entry.revision) ?? refusal).findings
  }

  /// Returns the revision of the named point. A commit that has none may have been refused or merged.
  private func revision(in client: ConfigClient) async throws -> Int64 {
    let records: RecordReader = client.records()
    guard let name: String = point.name else {
      return try await latestRevision(in: client)
    }
    var id: String = name.lowercased()
    if case .name = HistoryPoint(name) {
      id = HistoryPoint.commit(named: name, in: repository)?.text ?? id
    }
    let mayBeCommit: Bool = id.count >= HistoryPoint.shortestCommitID && id.allSatisfy(\.isHexDigit)
    var source: String? = source
    if mayBeCommit, source == nil { source = try await filteredSource(affectedBy: id, in: records) }
    if mayBeCommit, let refusal = try await records.standingRefusal(of: id, in: source) {
      return refusal.revision
    }
    do {
      return try await client.revision(named: name, of: source, meaning: .change, in: repository)
    } catch let failure as HistoryResolver.Failure {
      guard case .notApplied(_, .unseen) = failure,
        let clone: GitRepository = try? repository.openNearest(),
        let advice: String = try await missingStep(
          of: id, in: clone, source: source, records: records)
      else { throw failure }
      throw CommandFailure(
        CommandFailure(failure).kind,
        printableLine("the store has no record of commit '\(name)': \(advice)"))
    }
  }

  /// Returns the reason why a commit has not reached its sources; nil if that is unknown.
  private func missingStep(
    of commit: String, in clone: GitRepository, source: String?, records: RecordReader
  )
    async throws -> String?
  {
    let statuses: [SourceStatus] = try await records.plainStatuses().filter {
      $0.name == source ?? $0.name
    }
    let waiting: [SourceStatus] = statuses.filter { $0.progress.waiting(commit) != nil }
    if let first: SourceStatus = waiting.first,
      waiting.allSatisfy({ $0.progress.waiting(commit)?.isUnrelated == true })
    {
      return elsewhere(than: first.name)
    }
    let positions: [BranchPosition?] = statuses.map {
      BranchPosition(of: commit, for: $0, in: clone)
    }
    guard let index: Int = positions.firstIndex(of: .merged) else {
      return positions.compactMap { $0?.advice }.first
    }
    let isWaiting: Bool = try statuses[index].isContained(in: clone.resolve(commit), of: clone)
    return isWaiting ? statuses[index].obstacles.map { "it is merged, but " + $0 } : nil
  }

  private func latestRevision(in client: ConfigClient) async throws -> Int64 {
    var filter = FilteredLog.Filter(includesCorrections: false)
    filter.source = source
    if let own: Int64 = try await latestReadableRevision(matching: filter, in: client) {
      return own
    }
    guard
      let latest: AuditEntry = try await FilteredLog(filter, limit: 1, from: client).entries.first
    else { throw CommandFailure(.no, "no commit has been applied yet") }
    // A source with a filter also records the commits that change only the keys of its peers.
    guard source == nil, let record: CommitRecord = latest.applied, !record.scope.only.isAll,
      record.changesScope != true
    else { return latest.revision }
    return try await client.records().filteredEntries(affectedBy: record.facts.commit.text)
      .map(\.revision).max() ?? latest.revision
  }

  /// Returns the latest change of the keys that a team may read; nil if there is none, or if the user may read all.
  private func latestReadableRevision(matching filter: FilteredLog.Filter, in client: ConfigClient)
    async throws -> Int64?
  {
    do {
      _ = try await client.range(.prefix(Array("/".utf8)), limit: 1, secrets: .hidden)
      return nil
    } catch let error as ClientError where error.cause == .permissionDenied {
      var revisions: [Int64] = []
      for range in try await client.readableRanges(user: cluster.operatorName)
      where !ReservedKeys.contains(range.start) && range == KeySpan(prefix: range.start) {
        var own: FilteredLog.Filter = filter
        own.keys = KeySelection(prefix: String(decoding: range.start, as: UTF8.self))
        revisions += try await FilteredLog(own, limit: 1, from: client).entries.map(\.revision)
      }
      return revisions.max()
    }
  }

  /// Returns the only source with a filter that a commit has affected; nil if any source will do.
  ///
  /// - Throws: `CommandFailure` if there are several.
  private func filteredSource(affectedBy commit: String, in records: RecordReader) async throws
    -> String?
  {
    let entries: [AuditEntry] = try await records.filteredEntries(affectedBy: commit)
    // An error in a file is the same in every source.
    guard entries.count > 1, entries.contains(where: { $0.refusal == nil }) else {
      return entries.first?.source
    }
    let names: [String] = entries.map {
      "\($0.source) (\($0.refusal == nil ? "revision \($0.revision)" : "refused"))"
    }
    throw CommandFailure(
      .unknown,
      printableLine("the sources \(shortList(of: names)) all match; choose one with --source"))
  }
}
