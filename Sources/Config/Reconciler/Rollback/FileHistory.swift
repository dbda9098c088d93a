package import Compiler
import HostSystem
package import RecordModel

/// Rebuilds the files and keys that `LiveFiles` describe.
package struct FileHistory: Sendable {
  let source: any ConfigSource
  let cache: CompileCache

  package init(of source: any ConfigSource, cache: CompileCache) {
    self.source = source
    self.cache = cache
  }

  /// Returns nil if a commit is gone, or if no files give the result of an emergency rollback.
  package func tree(of files: LiveFiles) async throws -> SourceTree? {
    guard try await source.holds(files.commit) else { return nil }
    var tree: SourceTree = try await source.tree(of: files.commit)
    for rollback in files.rollbacks {
      guard let next: SourceTree = try await applying(rollback, to: tree) else { return nil }
      tree = next
    }
    return tree
  }

  /// Returns nil if a commit is gone or does not compile.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine leaves that undecided.
  package func keys(of files: LiveFiles) async throws -> KeySpace? {
    if let tree: SourceTree = try await tree(of: files),
      let keys: KeySpace = try compile(tree).keySpace
    {
      return keys
    }
    // An emergency rollback works on keys, so it has a result even if its files conflict.
    guard let last: LiveFiles.Rollback = files.rollbacks.last, last.commit == nil,
      last.part == nil,
      let undone: KeySpace = try await keys(of: last.from),
      let restored: KeySpace = try await keys(of: last.to),
      let current: KeySpace = try await keys(of: files.stages[files.rollbacks.count - 1])
    else { return nil }
    let changes: [KeySpaceDiff.Change] = KeySpaceDiff(from: restored, to: undone).changes.filter {
      last.keepsSecrets != true || !$0.new.hasSecret(replacing: $0.old)
    }
    // It compared plaintexts, so it has also undone the secrets whose ciphertext had changed since.
    let secrets: [KeySpaceDiff.Change] = changes.filter {
      [$0.old, $0.new, current[$0.key]].contains { $0?.secret != nil }
    }
    return KeySpace(
      items: current.undoing(changes).items.applying(secrets.map { (key: $0.key, value: $0.old) }))
  }

  /// Returns the files that undo one commit of a shared revision, so that its keys have the values from before the
  /// revision; nil if another commit's change can't be kept apart from it.
  package func files(undoing commit: CommitID, in revision: LiveFiles, after before: LiveFiles)
    async throws -> LiveFiles?
  {
    let result: LiveFiles = revision.adding(
      LiveFiles.Rollback(emergencyFrom: revision, to: before, part: commit))
    guard let old: KeySpace = try await keys(of: before),
      let new: KeySpace = try await keys(of: revision),
      let without: KeySpace = try await keys(of: result),
      RollbackMatch(from: new, to: without, where: { _ in true }).onlyRestores(old)
    else { return nil }
    return result
  }

  func applying(_ rollback: LiveFiles.Rollback, to live: SourceTree) async throws -> SourceTree? {
    guard let from: SourceTree = try await tree(of: rollback.from),
      var to: SourceTree = try await tree(of: rollback.to)
    else { return nil }
    if let part: CommitID = rollback.part {
      guard try await source.holds(part),
        let parent: CommitID = try await source.facts(of: part).parents.first
      else { return nil }
      to = try await from.undoing(
        source.tree(of: part).changes(since: source.tree(of: parent)), since: to)
    }
    if rollback.keepsSecrets == true {
      to = EarlierFiles(to, for: from, keeping: .all, cache: cache).tree
    }
    guard rollback.commit == nil else {
      var plan = try RollbackPlan(
        revert: to, parent: from, live: live,
        conflicts: rollback.mergesByKey == true ? .mergedByKey : .replaced, cache: cache)
      if rollback.restoresRules == true { try plan.restoreRules(of: to, parent: from) }
      return plan.tree
    }
    let plan = try RollbackPlan(before: to, after: from, current: live, rules: .kept, cache: cache)
    guard plan.conflicts.isEmpty, plan.deviations.isEmpty else { return nil }
    guard let keys: KeySpace = try compile(plan.tree).keySpace else { return nil }
    guard rollback.keepsSecrets == true, let current: KeySpace = try compile(live).keySpace else {
      return plan.tree
    }
    // A SOPS file goes back only as a whole, and correcting drift from it would bring back its secrets.
    let changes: [KeySpaceDiff.Change] = KeySpaceDiff(from: current, to: keys).changes
    return changes.contains { $0.old.hasSecret(replacing: $0.new) } ? nil : plan.tree
  }

  /// Returns the files with the policies and access.yaml as a series of changes leaves them.
  func restoringRules(of changes: [(from: LiveFiles, to: LiveFiles)], in live: SourceTree)
    async throws -> SourceTree
  {
    var plan = try RollbackPlan(revert: live, parent: live, live: live, cache: cache)
    for change in changes {
      guard let from: SourceTree = try await tree(of: change.from),
        let to: SourceTree = try await tree(of: change.to)
      else { continue }
      try plan.restoreRules(of: to, parent: from)
    }
    return plan.tree
  }

  /// Returns the settings of some files, with the freezes that hold this source; nil if they can't be read.
  func settings(in tree: SourceTree) -> Settings? {
    let settings: Settings? = readSettings(tree)
    guard !cache.only.isAll, settings?.freezes.isEmpty == false else { return settings }
    return compileValues(tree, cache: cache).settings
  }

  func compile(_ tree: SourceTree) throws -> Compilation {
    try Task.checkCancellation()
    Watchdog.noteProgress()
    let compilation: Compilation = compileValues(tree, cache: cache)
    if let failure: Diagnostic = compilation.unknown {
      throw ReconcileError.uncompiled(failure.message)
    }
    return compilation
  }
}
