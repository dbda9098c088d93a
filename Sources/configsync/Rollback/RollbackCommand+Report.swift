import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import RecordModel
import Records

extension RollbackCommand {
  /// The result of the command, before it is printed.
  struct Outcome {
    var rollback: Rollback
    var target: CommitID
    /// The new commit, or the branch's latest if there was nothing to roll back.
    var commit: CommitID
    var location: RollbackProgress.Location
  }

  /// Prints the commit, the keys that it changes, and last whether it is live.
  func report(
    _ outcome: Outcome, of source: RollbackSource, in repository: GitRepository, cache: CompileCache
  ) async throws {
    let commit: CommitID = outcome.commit
    let isNew: Bool = !outcome.rollback.changesNothing
    print(
      isNew
        ? "\(commit.short)  \(printableLine(try repository.facts(of: commit).subject))"
        : "nothing to roll back: the latest commit already has that content")
    // The clone may lack the live commit.
    let live: SourceTree? = source.status?.head.flatMap { try? repository.tree(of: $0.commit) }
    let table: ChangeTable? = try changes(
      from: compileValues(live ?? repository.tree(of: outcome.rollback.parent), cache: cache),
      to: compileValues(repository.tree(of: commit), cache: cache))
    table?.printText(.plain)
    if !outcome.rollback.untouched.isEmpty {
      print(
        "files that were not rolled back: "
          + printableLine(Rollback.list(outcome.rollback.untouched)))
    }
    if to == nil, !name.allSatisfy(\.isNumber), let applied = source.applied,
      let previous = source.previous,
      (try? repository.changes(from: previous, to: outcome.rollback.earlier))?.isEmpty == false
    {
      print(
        "revision \(applied.revision) also carried earlier commits; 'configsync rollback "
          + "\(applied.revision)' undoes all of it")
    }
    if isNew, push, pullRequest == nil { print("pushed") }
    if !isNew, live != nil, source.status?.emergency == nil, table?.rows.isEmpty == true,
      table?.access.isEmpty == true
    {
      print("live: the source's live commit has these keys")
    } else if to == nil, !withWaiting,
      let blocker: CommitID = source.blocker(of: commit, reverting: outcome.target, in: repository)
    {
      print(
        "not live yet: the rollback waits behind commit \(blocker.short), which has not passed its "
          + "rollout. To apply it now, run '\(command(for: outcome.target)) --with-waiting', which "
          + "also reverts all commits that are not live yet")
    } else {
      let progress = RollbackProgress(of: commit, at: outcome.location, source: source.status)
      let isStaged: Bool =
        source.status?.registration?.hasOwnRollout == true
        || live.flatMap(readSettings)?.rollout != nil
      print(
        printableLine(
          isStaged
            ? progress.summary(atGate: await fate(of: outcome, in: source)) : progress.summary))
    }
  }

  /// Asks the reconciler whether the rollback needs a bake, which only it can decide.
  private func fate(of outcome: Outcome, in source: RollbackSource) async -> CommitFate {
    guard case .published = outcome.location, let status = source.status, status.reconciler != nil
    else { return .pending }
    let commit: CommitID = outcome.commit
    // The rollback is on the branch, whether or not this user may ask.
    let fate: CommitFate? = try? await cluster.withClient { client in
      _ = try await client.sync(
        status.name, by: cluster.operatorName, timeout: TimeSpan(.seconds(20)))
      return try await client.records().fate(ofCommit: commit.text, in: status.name)
    }
    return fate ?? .pending
  }

  /// Returns a command line that repeats this rollback, even after the branch has moved.
  func command(for target: CommitID) -> String {
    let words: [String?] = [
      "configsync rollback", to == nil ? nil : "--to",
      name.allSatisfy(\.isNumber) ? name : target.short, repo == "." ? nil : "--repo \(repo)",
      path.path.map { "--path \($0)" }, source.map { "--source \($0)" },
      branch.map { "--branch \($0)" }, push ? "--push" : nil,
      pullRequest.map { "--pull-request \($0.rawValue)" },
    ]
    return printableLine(words.compactMap { $0 }.joined(separator: " "))
  }

  /// Returns nil if a side does not compile.
  private func changes(from old: Compilation, to new: Compilation) -> ChangeTable? {
    guard let oldKeys: KeySpace = old.keySpace, let newKeys: KeySpace = new.keySpace else {
      return nil
    }
    let diff = KeySpaceDiff(from: oldKeys, to: newKeys)
    // A reference may have copied an exposed secret to any key.
    let exposesSecret: Bool =
      (old.diagnostics + new.diagnostics).contains { $0.code == .secretPlaintext }
      || [diff, diff.reversed].contains { !Declassification(in: $0).changes.isEmpty }
    func shown(_ item: KeySpace.Item?) -> [UInt8]? {
      item.map { exposesSecret ? Array("(hidden)".utf8) : $0.value }
    }
    return ChangeTable(
      rows: diff.changes.map {
        ChangeTable.Row(
          key: $0.key.text, old: shown($0.old), new: shown($0.new),
          types: exposesSecret ? nil : TypeChange(from: $0.old, to: $0.new))
      },
      access: AccessRights(new.settings.access).differences(from: AccessRights(old.settings.access))
    )
  }
}
