import Compiler
import Operations
import RecordModel
import Records
import StoreModel

/// The answers that need the repository of a source.
extension Viewer {
  struct Branches: Encodable {
    var source: String
    var names: [String] = []
    var problem: String?
  }

  struct Origins: Encodable {
    var origins: [Place]
    var files: String?
  }

  private var author: String { reader.user ?? "anonymous" }

  /// Answers `branches?source`.
  func branches(_ query: Query) async throws -> Branches {
    let name = try query.required("source")
    let repository = try opened(name).repository
    do { return Branches(source: name, names: try await repository.fetch().branches) } catch {
      return Branches(source: name, problem: oneLine("\(error)"))
    }
  }

  /// Answers `origins?key`: the definition in each layer of the store's commit.
  func origins(_ query: Query) async throws -> Origins {
    let key = Array(try query.required("key").utf8)
    let source = ledger.source(of: key)
    let (repository, head) = try opened(source?.name)
    let live = try await content(of: key, at: now)
    // The definition of a folder would show the keys in it.
    guard live != .absent, filter(of: repository.name).contains(key: key) else {
      return Origins(origins: [])
    }
    let origins = try await repository.origins(
      of: ConfigPath(key: key.text), in: head, only: filter(of: repository.name)
    ).map {
      step in
      Place(
        file: step.span.file, line: step.span.start.line,
        value: ShownValue(redacted(.bytes(Array(step.text.utf8)), of: key, before: live)),
        role: step.verdict.rawValue)
    }
    return Origins(
      origins: try origins.fitting(), files: files(of: source?.head))
  }

  /// Answers `POST pull-requests {source, proposal}`, for a commit that `changes` has shown to this user.
  func openPullRequest(_ query: Query) async throws -> [String: String] {
    [
      "url": try await opened(query.required("source")).repository.open(
        query.required("proposal"), by: author)
    ]
  }

  /// Returns the difference that `to` would make now: `revert:ID`, `branch:SOURCE:NAME`, `candidate:SOURCE`,
  /// or `edit:KEY`.
  func proposed(_ query: Query) async throws -> Difference {
    guard try revision(query["from"]) == now else {
      throw ConsoleError(.malformed, "A branch can be compared only with the live keys.")
    }
    let text = try query.required("to")
    if let match = text.wholeMatch(of: /candidate:(.+)/) {
      return try await candidateDifference(of: String(match.1))
    }
    if let match = text.wholeMatch(of: /branch:([^:]+):(.+)/) {
      return try await difference(.merge(branch: String(match.2)), in: String(match.1))
    }
    if let match = text.wholeMatch(of: /edit:(.+)/) {
      return try await difference(
        .edit(
          request(editing: String(match.1), query: query),
          EditMessage(title: query["reason"].map { oneLine($0) })),
        in: ledger.source(of: Array(match.1.utf8))?.name)
    }
    return try await rollback(of: commit(String(text.trimmingPrefix("revert:"))).commit)
  }

  private func rollback(of row: CommitRow) async throws -> Difference {
    if row.result == .refused, let commit: CommitID = row.commit {
      do {
        return try await difference(.undo(.commit(commit.text)), in: row.source)
      } catch {
        return Difference(
          changes: [], from: now, to: .revision(now), list: ChangeList(problem: oneLine("\(error)"))
        )
      }
    }
    guard row.result == .applied, let revision = row.revision else {
      throw ConsoleError(.impossible, "Only an applied or a refused commit can be rolled back.")
    }
    var problem: String?
    if let source: String = row.source, row.source.flatMap(repository) != nil {
      do {
        return try await difference(.undo(.revision(revision)), in: source)
      } catch {
        problem = oneLine("\(error)")
      }
    }
    let keys = try await changes(after: revision - 1, through: revision).map(\.key)
    let since = try await changes(
      under: Array((row.folder ?? "").utf8), after: revision, through: now)
    let before = Difference.State.revision(revision - 1)
    return Difference(
      changes: try await differing(keys, from: now, to: before), from: now, to: before,
      list: ChangeList(again: Set(keys).intersection(since.map(\.key)).count, problem: problem))
  }

  private func difference(_ wish: Proposal.Wish, in source: String?) async throws -> Difference {
    let (repository, head) = try opened(source)
    let proposal = try await repository.prepare(
      wish, by: author, after: head,
      of: StoredSource(
        status: self.source(named: repository.name).status, records: records))
    let warnings = try await proposal.warnings + doubts(about: proposal, in: repository)
    let to = Difference.State.proposed(proposal.keys ?? .empty)
    var list = ChangeList(proposal: proposal.keys == nil ? nil : proposal.verdict.facts.commit)
    list.findings = try proposal.verdict.shown(bytes: 15_000)
    if proposal.order.merged == nil { list.merging = proposal.advice.summary }
    if proposal.isRollback, proposal.advice.review != nil {
      list.merging?.append(" From a clone, someone on call needs no review.")
    }
    if !warnings.isEmpty {
      list.note = "Warning: " + warnings.joined(separator: ". ") + "."
    }
    list.commits = proposal.commits.map { CommitRow(waiting: $0, in: repository.name) }
    let keys = proposal.changed.map { Array($0.text.utf8) }.filter(visible.contains).sorted {
      $0.lexicographicallyPrecedes($1)
    }
    return Difference(
      changes: try await differing(keys, from: now, to: to), from: now, to: to, list: list)
  }

  /// Returns a warning unless the values that an edit copies are live.
  ///
  /// - Throws: `ConsoleError` if one is harmful.
  private func doubts(about proposal: Proposal, in repository: SourceRepository) async throws
    -> [String]
  {
    guard !proposal.writers.isEmpty else { return [] }
    var session = ClusterSession(records: records)
    session.origin = { ledger.origin }
    session.instances = { revision, _ in
      try await instanceReports(at: revision == 0 ? now : revision)
    }
    let found = try await repository.verdict(on: proposal, in: session)
    if case .harmful = found.verdict {
      throw ConsoleError(.impossible, "This value can't be copied: \(found.explanation ?? "").")
    }
    return [found.explanation].compactMap(\.self)
  }

  func opened(_ source: String?) throws -> (repository: SourceRepository, head: LiveFiles) {
    guard let source, let repository = repository(of: source),
      let head = ledger.source(named: source)?.status.liveFiles
    else {
      throw ConsoleError(
        .forbidden,
        "This requires the source's repository (--console-sources, or console.existingSecret in the Helm chart), and read permission for the whole source."
      )
    }
    return (repository, head)
  }
}
