import Compiler
import RecordModel

/// The check that a trusted signer has vouched for everything that a commit would publish.
///
/// The commit itself needs a trusted signature. Every other new commit needs one too, unless a trusted commit
/// approves it by its ID, or its change has been undone. The reasons are in
/// Documentation/decisions/git.md#a-refused-commit-is-approved-by-its-id-or-reverted.
struct SignatureCheck: Sendable {
  /// A step of the branch, with the commits in it that lack a trusted signature and an approval.
  private struct Entry {
    var step: PendingCommits.Step
    var commits: [SignedCommit]
    var unvouched: [SignedCommit] = []
  }

  /// The trusted signer of the change itself; nil if it has none.
  private(set) var signer: Signer?
  private(set) var findings: [Diagnostic] = []
  /// The verdict on each commit that was checked.
  private(set) var verdicts: [CommitID: SignatureVerdict] = [:]
  private let source: any ConfigSource

  /// - Throws: the source's error, if a signature can't be checked.
  init(of pending: PendingCommits) async throws {
    source = pending.source
    var entries: [Entry] = []
    for step in pending.steps {
      var commits: [SignedCommit] = []
      for facts in try await pending.commits(of: step) {
        let verdict: SignatureVerdict = try await source.signature(of: facts.commit)
        verdicts[facts.commit] = verdict
        commits.append(SignedCommit(facts, verdict))
      }
      entries.append(Entry(step: step, commits: commits))
    }
    let all: [SignedCommit] = entries.flatMap(\.commits)
    let approved: Set<Approval> = Set(
      all.filter(\.isAccepted).flatMap { Approval.all(in: $0.facts.trailers) })
    for (index, entry) in entries.enumerated() where !approved.contains(entry.step.approval) {
      entries[index].unvouched = entry.commits.filter {
        !$0.isAccepted && !approved.contains(.commit($0.facts.commit))
      }
    }
    let undone: Set<Int> = try await undoneSteps(among: entries)
    for (index, entry) in entries.enumerated() where !undone.contains(index) {
      let repair: String = self.repair(of: pending.stepToRepair(entry.step))
      findings += entry.unvouched.prefix(CompilerLimits.signatureFindings).compactMap {
        $0.diagnostic(repair: repair)
      }
    }
    findings += all.lazy.filter { $0.verdict == .unchecked }
      .prefix(CompilerLimits.signatureFindings)
      .compactMap { $0.diagnostic(repair: "") }
    findings = Array(findings.prefix(CompilerLimits.signatureFindings))
    if case .trusted(let own) = verdicts[pending.latest.facts.commit] { signer = own }
  }

  private func repair(of step: PendingCommits.Step) -> String {
    guard let base = step.base else {
      return "If it is already on the branch, push a signed commit"
    }
    let facts: CommitFacts = step.facts
    let undo: String =
      if let parent = facts.parents.firstIndex(of: base) {
        "git revert " + (facts.parents.count > 1 ? "-m \(parent + 1) " : "") + facts.commit.short
      } else {
        "git restore --source \(base.short) --staged --worktree :/\(source.directory ?? "")"
      }
    return "If it is already on the branch, review 'git diff \(base.short) \(facts.commit.short)', "
      + "then push a signed commit that reverts it ('\(undo)') or has the trailer "
      + "'\(Approval.line(for: [step.approval]))'"
  }

  /// Returns the indices of the refused steps of which nothing remains in the files. The last step is never
  /// among them.
  private func undoneSteps(among entries: [Entry]) async throws -> Set<Int> {
    guard entries.dropLast().contains(where: { !$0.unvouched.isEmpty }),
      let base = entries[0].step.base
    else { return [] }
    let live: SourceTree = try await source.tree(of: base)
    var previous: SourceTree = live
    var undone: Set<Int> = []
    // Unvouched steps that wait for their revert. A step is part of at most one pair, or an unsigned commit
    // could undo a revert.
    var waiting: [(index: Int, change: TreeChange)] = []
    for (index, entry) in entries.enumerated() {
      let tree: SourceTree = try await source.tree(of: entry.step.facts.commit)
      let change: TreeChange = TreeChange(from: previous, to: tree)
      previous = tree
      if TreeChange(from: live, to: tree).isEmpty {
        undone.formUnion(0...index)
        waiting = []
      } else if change.isEmpty {
        undone.insert(index)
      } else if let match = waiting.lastIndex(where: { change.restoresFiles(of: $0.change) }) {
        undone.formUnion([waiting.remove(at: match).index, index])
      } else if let match = waiting.lastIndex(where: {
        isSignedRevert(entry, of: entries[$0.index]) && change.restoresLines(of: $0.change)
      }) {
        undone.insert(waiting.remove(at: match).index)
      } else if !entry.unvouched.isEmpty {
        waiting.append((index, change))
      }
    }
    return undone.subtracting([entries.count - 1])
  }

  /// Returns true if a step is vouched for, and has a commit whose message names the earlier step.
  private func isSignedRevert(_ entry: Entry, of earlier: Entry) -> Bool {
    let sentence: String = "This reverts commit \(earlier.step.facts.commit)"
    return entry.unvouched.isEmpty
      && entry.commits.contains { $0.facts.body?.contains(sentence) == true }
  }
}
