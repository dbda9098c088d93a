import Compiler
import GitSource
import Reconciler
import RecordModel
import Records
import Synchronization

/// Prints the result of each commit as it comes, or keeps a summary of each for JSON output.
final class CommitPrinter: Sendable {
  private let repository: GitRepository
  private let style: HumanRenderer.Style
  private let isSilent: Bool
  private let collected = Mutex<[ApplyAnswer.Commit]>([])
  /// The refusals that were reported. Each run during a rollout repeats them.
  private let refusals: Mutex<[CommitID: [Diagnostic]]> = Mutex([:])
  private let lastProgress: Mutex<String?> = Mutex(nil)
  var results: [ApplyAnswer.Commit] { collected.withLock { $0 } }

  /// - Parameter isSilent: true if the results are printed later, as JSON.
  init(repository: GitRepository, style: HumanRenderer.Style, isSilent: Bool) {
    self.repository = repository
    self.style = style
    self.isSilent = isSilent
  }

  /// Reports the progress of a rollout on standard error, if it has changed.
  func note(rolloutOf source: String, _ record: RolloutRecord) {
    guard record.phase != .passed, record.phase != .failed else { return }
    let commits: String = record.commits.map(\.commit.short).joined(separator: ", ")
    let line: String =
      "rolling out  \(commits)  " + RolloutStatus(source: source, record: record).description()
    if lastProgress.withLock({ exchange(&$0, with: line) }) != line {
      printError(printableLine(line))
    }
  }

  func note(_ facts: CommitFacts, _ result: CommitResult) {
    if case .refused(let findings, _) = result,
      refusals.withLock({ $0.updateValue(findings, forKey: facts.commit) }) == findings
    {
      return
    }
    if case .applied(_, let plan) = result {
      for warning in plan.warnings.map(repository.directory.qualified) {
        printError(
          printableLine(
            "configsync: warning: \(warning.span.fileAndLine): \(warning.message) [\(warning.code.rawValue)]"
          ))
      }
    }
    if isSilent { return collected.withLock { $0.append(ApplyAnswer.Commit(facts, result)) } }
    let (commit, author) = (facts.commit.short, printableLine(facts.changeAuthor.name))
    let subject = printableLine(facts.title)
    switch result {
    case .applied(let revision, let plan):
      print(
        "revision \(revision)  \(commit)  +\(plan.puts.count) -\(plan.deletes.count)  \(author)  "
          + subject)
      for change in plan.access { print("  \(printableLine(change.text))") }
    case .refused(let findings, _) where findings.map(\.code) == [.commitRejected]:
      print("skipped  \(commit)  \(printableLine(findings[0].message))")
    case .refused(let findings, _):
      print("refused  \(commit)  \(author)  \(subject)")
      show(findings.filter { $0.severity == .error }, of: facts.commit)
    }
  }

  func show(_ errors: [Diagnostic], of commit: CommitID) {
    // If the tree can't be read, the errors are printed without their source lines.
    let tree = try? repository.tree(of: commit)
    let renderer = HumanRenderer(style) { [repository] path in
      guard let path: String = repository.directory.relative(path), let file = tree?.file(at: path),
        file.byteCount <= CompilerLimits.fileBytes
      else {
        return nil
      }
      return try? file.bytes()
    }
    printError(renderer.render(errors.map(repository.directory.qualified)))
  }
}
