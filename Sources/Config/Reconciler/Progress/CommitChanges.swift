import Compiler
import RecordModel

/// The changes that a commit makes to the keys of a parent.
struct CommitChanges {
  private let old: Compilation?
  private let new: Compilation
  /// True if the commit edits a file that has an error, so that it may change keys that are unknown.
  private let editsBrokenFile: Bool

  /// - Parameter base: nil for the first parent.
  init(
    of facts: CommitFacts, since base: CommitID?, in source: any ConfigSource, cache: CompileCache
  )
    async throws
  {
    let history = FileHistory(of: source, cache: cache)
    var before: SourceTree?
    if let parent: CommitID = base ?? facts.parents.first {
      before = try await source.withoutFetching.tree(of: parent)
    }
    let after: SourceTree = try await source.tree(of: facts.commit)
    old = try before.map(history.compile)
    new = try history.compile(after)
    let broken = Set(new.diagnostics.lazy.filter { $0.severity == .error }.map(\.span.file))
    editsBrokenFile =
      !broken.isEmpty
      && before.map { after.changes(since: $0).contains { broken.contains($0.path) } } != false
  }

  /// The changed keys, and a pattern for those that errors hide; nil if they hide all.
  var keys: [String]? {
    let unknown: [String] = editsBrokenFile ? new.unknownPrefixes.map { $0.inside + "*" } : []
    return changes.map { $0.map(\.key.text) + unknown }
  }

  /// Returns the edit of each key; nil if errors may hide one.
  ///
  /// - Parameter live: stands in for the parent's keys that errors hide.
  func edits(given live: KeySpace) -> [(key: ConfigPath, edit: ValueEdit)]? {
    guard !editsBrokenFile || new.completeKeys != nil else { return nil }
    return changes?.map { change in
      guard old?.isUnknown(change.key) == true else { return (change.key, ValueEdit(change)) }
      return (
        change.key, ValueEdit(from: live.part(at: change.key), to: change.new.map { ValuePart($0) })
      )
    }
  }

  private var changes: [KeySpaceDiff.Change]? {
    guard let before: KeySpace = old == nil ? .empty : old?.knownKeys,
      let after: KeySpace = new.knownKeys
    else { return nil }
    return KeySpaceDiff(from: before, to: after).changes
  }
}

extension RunInputs {
  /// Returns the changes of the source's own keys; nil if they can't be read. Readers then say "unknown".
  ///
  /// - Parameter head: the live commit before this one; nil if there is none.
  func changes(of facts: CommitFacts, after head: CommitID?) async -> CommitChanges? {
    try? await CommitChanges(
      of: facts, since: pulledParent(of: facts, after: head), in: source, cache: cache)
  }

  /// Returns as much of a commit's reach as can be read.
  ///
  /// - Parameter hasOwnRevision: true if the commit's record lists the keys that it changes in this source.
  func reach(of facts: CommitFacts, after head: CommitID?, hasOwnRevision: Bool = false) async
    -> CommitReach?
  {
    let base: CommitID? = await pulledParent(of: facts, after: head)
    var keys: KeyPatterns?
    if !hasOwnRevision || !scope.only.isAll {
      keys = try? await CommitChanges(of: facts, since: base, in: source, cache: cache.unfiltered)
        .keys.map { KeyPatterns($0, hidingOutside: scope.only) }
    }
    return CommitReach(
      keys: keys,
      directories: try? await source.sourceDirectories(changedBy: facts.commit, since: base))
  }

  /// Returns the second parent if only that has the live commit, as after `git pull`. The merge's change is then the other side's.
  private func pulledParent(of facts: CommitFacts, after head: CommitID?) async -> CommitID? {
    guard let head, facts.parents.count == 2, facts.parents[0] != head else { return nil }
    let git: any ConfigSource = source.withoutFetching
    guard (try? await git.isAncestor(head, of: facts.parents[1])) == true,
      (try? await git.isAncestor(head, of: facts.parents[0])) == false
    else { return nil }
    return facts.parents[1]
  }
}

extension ValueEdit {
  /// Returns true if each edited part has its new value in at least one of some values.
  func isPresent(inAnyOf values: [ValuePart?]) -> Bool {
    let found: [[Status]] = values.map(statuses)
    return (found.first ?? []).indices.allSatisfy { part in found.contains { $0[part] == .present }
    }
  }
}
