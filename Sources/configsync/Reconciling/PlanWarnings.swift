import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel

/// The warnings that a plan shows beside its changes.
struct PlanWarnings {
  /// The most added warnings that are listed for people.
  private static let shown: Int = 20

  /// The warnings about the files that the change adds.
  private(set) var added: [Diagnostic] = []
  private var mergeMethods: [Diagnostic] = []
  private var surprises: [String] = []

  init(
    of plan: ReconcilePlan, in source: GitConfigSource, merge: PredictedMerge?,
    verdict: MergeVerdict?, cache: CompileCache
  ) async throws {
    guard let last: ReconcilePlan.Commit = plan.commits.last, last.findings.isEmpty else { return }
    mergeMethods = verdict?.diagnostics ?? []
    surprises = (verdict?.surprises ?? []).map { "the merge " + $0 }
    let tree: SourceTree = try await source.tree(of: last.facts.commit)
    var live: SourceTree?
    if let head: CommitID = plan.head, try await source.holds(head) {
      live = try await source.tree(of: head)
    }
    if verdict == nil, let live, let rules = RuleChanges.summary(from: live, to: tree, cache: cache)
    {
      surprises.append("this " + rules)
    }
    var all: [Diagnostic] = StandingWarnings.warnings(in: tree, after: live, cache: cache)
    if let base: CommitID = merge?.base ?? plan.head {
      all += try await source.changeWarnings(
        from: base, to: last.facts.commit, compiledAs: compileValues(tree, cache: cache),
        cache: cache)
    }
    guard !all.isEmpty else { return }
    let standing: StandingWarnings =
      try await merge?.standingWarnings(cache: cache)
      ?? StandingWarnings(in: [live].compactMap(\.self), cache: cache)
    added = standing.added(among: all, in: tree).map(source.repository.directory.qualified)
  }

  func print(as format: PlanCommand.Format) {
    var lines: [String] = added.prefix(Self.shown).map { warning in
      "\(warning.span.file):\(warning.span.start.line):\(warning.span.start.column): \(warning.message) [\(warning.code.rawValue)]"
        + (warning.hint.map { "; " + $0 } ?? "")
    }
    if added.count > lines.count {
      lines.append("\(added.count - lines.count) more; 'configsync validate' lists all")
    }
    let methods: [String] =
      surprises.map { printableLine($0) }
      + mergeMethods.map {
        printableLine($0.message + ($0.hint.map { "; " + $0 } ?? ""))
      }
    if format == .markdown {
      if !lines.isEmpty {
        Swift.print("\n⚠️ This change adds \(added.count) warning\(added.count == 1 ? "" : "s"):\n")
      }
      for line in lines { Swift.print("- " + ChangeTable.code(printableLine(line))) }
      for line in methods { Swift.print("\n⚠️ " + ChangeTable.code(line)) }
      return
    }
    for line in lines where format == .text { Swift.print("warning: " + printableLine(line)) }
    for line in methods { printError("configsync: warning: " + line) }
  }
}
