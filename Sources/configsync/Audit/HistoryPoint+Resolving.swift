import ArgumentParser
import Checkout
import Compiler
import ConfigSyncClient
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import StoreModel

extension HistoryPoint {
  /// Reads an argument. A time without a zone is local time, as in Git.
  init(_ text: String) {
    self.init(text, now: Int64(Date().timeIntervalSince1970)) { seconds in
      var time = time_t(seconds)
      var fields = tm()
      localtime_r(&time, &fields)
      return Int64(fields.tm_gmtoff)
    }
  }

  /// Asks before a number or a time is taken as such although a branch or tag has that name. Scripts rely on the first.
  static func confirmIfAmbiguous(_ name: String) throws {
    switch HistoryPoint(name) {
    case .commit, .name: return
    case .revision, .time: break
    }
    guard
      let reference: String = (try? GitRepository(environment("REPO", ".")))?.reference(named: name)
    else { return }
    try Confirmation(
      warning: "'\(name)' is read as a revision or a time; for the Git name, write \(reference)",
      question: "Continue"
    ).ask()
  }

  /// Returns the commit that a name has in a clone; nil if there is no clone, or it lacks the name.
  static func commit(named name: String, in options: RepositoryOptions? = nil) -> CommitID? {
    guard
      let repository = options.map({ try? $0.openNearest() })
        ?? (try? GitRepository(environment("REPO", ".")))
    else { return nil }
    return try? DirectoryHistory(of: repository).nearest(to: repository.resolve(name))
  }

}

extension ConfigClient {
  /// Returns the revision of a point in history. Outside a clone, `HEAD` is the latest applied commit.
  ///
  /// - Parameter source: the source whose records decide; nil for all.
  /// - Throws: `HistoryResolver.Failure` if the store has no such point.
  func revision(
    named name: String, of source: String? = nil, meaning aspect: HistoryResolver.Aspect = .state,
    in clone: RepositoryOptions? = nil
  )
    async throws -> Int64
  {
    let point = HistoryPoint(name)
    try HistoryPoint.confirmIfAmbiguous(name)
    let resolver = HistoryResolver(records: records(), source: source, meaning: aspect) {
      HistoryPoint.commit(named: $0, in: clone)
    }
    let revision: Int64 = try await resolver.revision(of: point)
    if case .time(let time) = point {
      printError(
        "configsync: the last revision that a source wrote by \(timestamp(secondsSince1970: time.seconds.lowerBound)) is \(revision)"
      )
    }
    return revision
  }

  /// Does the same, but refuses a commit that only another source than that of the keys has applied.
  func revision(named name: String, reading keys: KeySpan) async throws -> Int64 {
    if let own: Int64 = try await revisionInFilteredSource(named: name, reading: keys) {
      return own
    }
    let revision: Int64 = try await revision(named: name)
    guard name != String(revision), let commit: CommitID = HistoryPoint.commit(named: name) else {
      return revision
    }
    guard try await records().sources().count > 1 else { return revision }
    let clone: GitRepository? = try? GitRepository(environment("REPO", "."))
    for source in try await CommitWait.pendingSources(of: commit, in: records(), clone: clone)
    where try await records().sources(publishing: keys).contains(source) {
      throw CommandFailure(
        .no, "source \(source) has not applied \(commit.short): see 'configsync status'")
    }
    return revision
  }

  /// Returns the revision of a commit in the source with a filter that publishes some keys. Its peers may have
  /// applied the commit much earlier or later.
  ///
  /// - Returns: nil if there is no such source, or if the commit is older than that source.
  private func revisionInFilteredSource(named name: String, reading keys: KeySpan) async throws
    -> Int64?
  {
    switch HistoryPoint(name) {
    case .revision, .time: return nil
    case .commit, .name: break
    }
    guard let source: String = try await records().filteredSource(publishing: keys) else {
      return nil
    }
    do {
      return try await revision(named: name, of: source)
    } catch HistoryResolver.Failure.notApplied(let commit, .unseen) {
      let timeline = try await TimelineReader(
        of: source, in: records(), through: revision(named: name))
      guard try await timeline.state(age: 0) != nil else { return nil }
      throw CommandFailure(
        .no, "source \(source) has not applied \(commit.prefix(9)): see 'configsync status'")
    }
  }

  /// Returns the first revision of a range that starts at a point in history.
  func firstRevision(since name: String, of source: String? = nil) async throws -> Int64 {
    guard case .time(let time) = HistoryPoint(name) else {
      return try await revision(named: name, of: source, meaning: .change)
    }
    return (try await moment(at: time.seconds.lowerBound - 1, of: source).last ?? 0) + 1
  }

  /// Returns the last revision of a range that ends at a point in history.
  func lastRevision(until name: String, of source: String? = nil) async throws -> Int64 {
    guard case .time(let time) = HistoryPoint(name) else {
      return try await revision(named: name, of: source)
    }
    return try await moment(at: time.seconds.upperBound, of: source).last ?? 0
  }

  func moment(at seconds: Int64, of source: String?) async throws -> RecordReader.Moment {
    let sources: [String] = if let source { [source] } else { try await records().sources() }
    return try await records().moment(at: seconds, of: sources)
  }

}

extension GitRepository {
  /// Returns a name that Git can resolve. For a revision or a time, the cluster is asked for the
  /// commit that was live then. A branch or tag of the same name takes precedence.
  func gitName(of name: String?, in cluster: ClusterOptions? = nil, source: String? = nil)
    async throws -> String?
  {
    guard let name, name.contains(where: \.isNumber) || (try? resolve(name)) == nil,
      reference(named: name) == nil
    else { return name }
    switch HistoryPoint(name) {
    case .commit, .name: return name
    case .revision where name.hasPrefix("0") || (try? resolve(name)) != nil: return name
    case .revision, .time: break
    }
    return try await (cluster ?? ClusterOptions.parse([])).withReadingClient { [self] client in
      let records: RecordReader = client.records()
      let revision: Int64 = try await client.revision(named: name, of: source)
      guard
        try await revision
          <= client.range(.key(Array(ReservedKeys.head(of: source ?? "").utf8))).revision
      else { throw HistoryResolver.Failure.unknownName(name) }
      var found: Set<CommitID> = []
      var sources: [String] = if let source { [source] } else { try await records.sources() }
      // Sources with filters may be at different commits, so the one that wrote the revision decides.
      if sources.count > 1,
        let entry: AuditEntry = try await records.entries(at: [revision])[revision],
        entry.applied?.scope.only.isAll == false
      {
        sources = [entry.source]
      }
      for source in sources {
        guard
          let state: SourceTimeline.State = try await TimelineReader(
            of: source, in: records, through: revision
          ).state(age: 0),
          case let commit = state.files.commit,
          try await records.commit(commit, of: source)?.record.directory == directory.path,
          try sources.count == 1 || holds(commit)
        else { continue }
        let only: KeyFilter = try await records.headRecord(of: source)?.scope.only ?? .all
        found.insert(try await self.commit(with: state.files, only: only))
      }
      guard found.count == 1, let commit: CommitID = found.first else {
        throw CommandFailure(
          .unknown,
          "\(found.count) commits of this clone were live at revision \(revision): pull, check --path, "
            + "or name a commit from 'configsync log --until \(revision)'")
      }
      return commit.text
    }
  }
}

extension GitRepository {
  /// Returns a commit with some live files. For a rollback that went first, it is written without a branch.
  fileprivate func commit(with files: LiveFiles, only: KeyFilter) async throws -> CommitID {
    guard files.isAhead else { return files.commit }
    guard
      let tree: SourceTree = try await FileHistory(
        of: GitConfigSource(self), cache: CompileCache().publishing(only: only)
      )
      .tree(of: files)
    else {
      throw CommandFailure(
        .unknown,
        "this clone lacks a rollback that was live on top of \(files.commit.short); run 'git fetch'"
      )
    }
    return try commit(
      .tree(writeTree(tree, onto: files.commit)), onto: files.commit, by: "configsync",
      message: "Live rollbacks\n")
  }
}
