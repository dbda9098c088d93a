import Compiler
import HostSystem
import RecordModel

/// `git blame` for keys: each key moves to the first parent that already has its value, and the
/// commit that it can't leave has written it.
///
/// A key is never credited to a commit without evidence. At a limit or an error, its author is unknown.
struct AuthorSearch {
  enum Limits {
    /// The number of commits that are compiled for one revision.
    static let commits: Int = 1_000
    /// The time after which no further commit is compiled, so that the revision is not held up.
    static let duration: Duration = .seconds(5)
  }

  /// Keys that have their final value in a commit.
  private struct Position {
    var facts: CommitFacts
    var snapshot: ValueProbe.Snapshot
    var keys: Set<ConfigPath>
    /// The merge through which the keys reached the followed branch.
    var merge: MergeRecord?
    /// The last merge commit on the way that had to choose between its parents' values.
    var chooser: CommitFacts?
  }

  let source: any ConfigSource
  let cache: CompileCache
  let clock: ReconcilerClock
  let probe: ValueProbe
  /// The commit of `probe.previous`.
  let live: CommitID?

  func trace(_ keys: Set<ConfigPath>, from facts: CommitFacts, into found: inout Provenance)
    async throws
  {
    let deadline: Duration = clock.uptime() + Limits.duration
    var pending: [Position] = [Position(facts: facts, snapshot: probe.applied, keys: keys)]
    var steps: Int = 0
    while var position: Position = pending.popLast() {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      steps += 1
      if steps <= Limits.commits, clock.uptime() < deadline {
        // An error, as at the end of a shallow clone, leaves the undecided keys in the position.
        try? await step(from: &position, onto: &pending, into: &found)
      }
      found.unknown += position.keys
    }
  }

  /// Takes all keys from a position, and passes them to its parents or credits them.
  private func step(
    from position: inout Position, onto pending: inout [Position], into found: inout Provenance
  ) async throws {
    var parents: [(facts: CommitFacts, snapshot: ValueProbe.Snapshot, differing: Set<ConfigPath>)] =
      []
    for id in position.facts.parents {
      let facts: CommitFacts = try await source.facts(of: id)
      let snapshot: ValueProbe.Snapshot = try await snapshot(of: id)
      parents.append((facts, snapshot, try probe.differing(position.keys, in: snapshot)))
    }
    for (index, parent) in parents.enumerated() {
      let staying: Set<ConfigPath> = parent.differing.intersection(position.keys)
      var next: Position = position
      position.keys = staying
      next.keys.subtract(staying)
      guard !next.keys.isEmpty else { continue }
      next.facts = parent.facts
      next.snapshot = parent.snapshot
      if index > 0, next.merge == nil { next.merge = MergeRecord(of: position.facts) }
      if parents.contains(where: { !$0.differing.isDisjoint(with: next.keys) }) {
        next.chooser = position.facts
      }
      // After a force push, the search also passes merges that were live long ago.
      if let chooser: CommitFacts = next.chooser, await isSuperseded(parent.facts.commit),
        await !isSuperseded(chooser.commit)
      {
        // The branch never changed these keys: its merge brought back their old values.
        found.credit(next.keys, to: chooser, through: next.merge)
      } else {
        pending.append(next)
      }
    }
    // Lines are evidence only if this commit changed them.
    let hidden: Set<ConfigPath> = position.keys.filter(position.snapshot.hides)
    var proven: Set<ConfigPath> = hidden
    for parent in parents {
      proven = try probe.differingLines(of: proven, in: parent.snapshot.tree)
    }
    let unproven: Set<ConfigPath> = hidden.subtracting(proven)
    found.credit(position.keys.subtracting(unproven), to: position.facts, through: position.merge)
    position.keys = unproven
  }

  private func snapshot(of commit: CommitID) async throws -> ValueProbe.Snapshot {
    if commit == live, let previous = probe.previous { return previous }
    return ValueProbe.Snapshot(compiling: try await source.tree(of: commit), cache: cache)
  }

  private func isSuperseded(_ commit: CommitID) async -> Bool {
    guard let live else { return false }
    // A shallow clone may end before the answer, which is then most likely no.
    return (try? await source.isAncestor(commit, of: live)) == true
  }
}
