import Compiler
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

/// A commit on top of the followed branch that no branch has yet, judged as the reconciler would.
struct Proposal: Sendable {
  enum Wish: Hashable, Sendable {
    case undo(revision: Int64)
    case merge(branch: String)
    case edit(ConfigPath, value: String)
  }

  /// The facts on which a proposal depends.
  struct Order: Hashable, Sendable {
    var wish: Wish
    var author: String
    /// The live files, the newest commit of the followed branch, and that of a branch to merge.
    var live: LiveFiles
    var tip: CommitID
    var merged: CommitID?

    var head: CommitID { live.commit }
  }

  let order: Order
  /// The commit, and the findings for which the reconciler would refuse it.
  let verdict: RefusalRecord
  /// The commit's keys; nil if it does not compile.
  let keys: KeySpace?
  /// The keys that differ from those of the store's commit.
  private(set) var changed: [ConfigPath] = []
  /// The first commits that would come with it.
  let commits: [CommitFacts]
  let advice: MergeAdvice
  /// True if the followed branch has commits of this source that are not live.
  private let hasPendingCommits: Bool
  /// For a rollback: why it would wait or deserves a second thought.
  private(set) var warnings: [String] = []

  var isRollback: Bool { if case .undo = order.wish { true } else { false } }

  /// - Parameter requiresSignatures: true if the reconciler's own settings require them.
  init(
    _ order: Order, requiringSignatures requiresSignatures: Bool, of stored: RollbackPlanner.Source,
    in repository: GitRepository,
    _ cache: CompileCache
  ) async throws {
    self.order = order
    let (commit, rollback) = try await Proposal.write(
      order, requiringSignatures: requiresSignatures, of: stored, in: repository, cache)
    warnings = rollback?.preview.allWarnings ?? []
    let tree = try repository.tree(of: commit)
    let history: GitConfigSource = GitConfigSource(repository)
    let judged: CommitID = try await history.resolve(commit.text)
    let isAlone: Bool = rollback?.isIsolated == true
    hasPendingCommits = try await history.resolve(order.tip.text) != order.head && !isAlone
    var review: CommitReview = CommitReview(of: history, cache: cache)
    review.requiresSignatures = requiresSignatures
    let findings: [Diagnostic] =
      if let rollback { rollback.refusal?.errors ?? [] } else {
        judged == order.head ? [] : try await review.judge(judged, on: order.live).diagnostics
      }
    verdict = RefusalRecord(
      facts: try repository.facts(of: commit), diagnostics: findings, in: tree)
    commits = try await history.commits(
      reachableFrom: history.resolve((order.merged ?? order.tip).text), butNotFrom: order.head
    )
    .prefix(isAlone ? 0 : ConsoleLimits.branchCommits).map(repository.facts)
    let compiled: Compilation = compileValues(try repository.tree(of: order.head), cache: cache)
    guard let live = try await FileHistory(of: history, cache: cache).keys(of: order.live) else {
      throw ConsoleError(
        .impossible, "The console can't compile the live commit \(order.head.short).")
    }
    advice = MergeAdvice(for: commit, refusedWith: findings, under: compiled.settings)
    keys = rollback?.keys ?? compileValues(tree, cache: cache).keySpace
    var changed: [ConfigPath] = []
    keys?.items.differences(from: live.items) { key, old, new in
      if !old.hasValue(of: new) { changed.append(key) }
    }
    self.changed = changed
  }

  /// Returns the description of the pull request, in Markdown.
  func description(for provider: ForgeKind, branch: String) -> String {
    let name: String = verdict.facts.author.name.replacing("`", with: "'")
    let pending: String =
      "The target branch has commits that are not live. If they were refused, revert or approve them first."
    let paragraphs: [String?] = [
      "Requested by `\(name)` in the configsync console.", verdict.facts.body,
      advice.markdown(for: provider, branch: branch), hasPendingCommits ? pending : nil,
    ]
    return paragraphs.compactMap(\.self).joined(separator: "\n\n")
  }

  private static func write(
    _ order: Order, requiringSignatures requiresSignatures: Bool, of stored: RollbackPlanner.Source,
    in repository: GitRepository, _ cache: CompileCache
  ) async throws -> (commit: CommitID, rollback: RollbackPlanner.Decision?) {
    func commit(_ step: GitRepository.Step, _ message: String) throws -> CommitID {
      try repository.commit(step, onto: order.tip, by: order.author, message: message + "\n")
    }
    switch order.wish {
    case .undo(let revision):
      var planner = RollbackPlanner(
        for: RollbackRequest(.undo(.revision(revision))), of: stored, in: repository,
        clock: .system, cache: cache)
      planner.requiresSignatures = requiresSignatures
      let decision: RollbackPlanner.Decision = try await planner.decide(onto: order.tip) {
        tree, message in
        try commit(.tree(tree), String(message.dropLast()))
      }
      guard decision.isNew else {
        throw ConsoleError(.impossible, "The branch has this rollback already.")
      }
      return (decision.commit, decision)
    case .merge(let branch):
      guard let other = order.merged, try !repository.isAncestor(other, of: order.tip) else {
        return (order.tip, nil)
      }
      return try repository.isAncestor(order.tip, of: other)
        ? (other, nil) : (commit(.merge(other), "Merge \(branch)"), nil)
    case .edit(let key, let value):
      let step: GitRepository.Step = try edit(
        key, to: value, in: repository.tree(of: order.tip), cache)
      return (try commit(step, "Change \(oneLine(key.text))"), nil)
    }
  }

  /// Returns the change of a file that gives a key a value. If none compiles, it returns one whose findings say why.
  private static func edit(
    _ key: ConfigPath, to value: String, in tree: SourceTree, _ cache: CompileCache
  ) throws
    -> GitRepository.Step
  {
    let before = compileValues(tree, cache: cache)
    guard let item = before.keySpace?[key], item.secret == nil,
      let file = tree.file(at: item.origin.file)
    else {
      throw ConsoleError(
        .impossible,
        "The latest commit is invalid, or the key is missing from it or is a secret. Edit it in a clone."
      )
    }
    // A program or a raw file has no values to replace.
    let editable = try? EditableFile(file.path, bytes: file.bytes(), settings: before.settings)
    var invalid: [UInt8]?
    for bytes in editable?.contents(setting: key, at: item.origin.start.line, to: value) ?? [] {
      let changed = SourceTree.File(path: file.path, byteCount: bytes.count) { bytes }
      guard let after = compileValues(tree.applying([(file.path, changed)]), cache: cache).keySpace
      else {
        invalid = invalid ?? bytes
        continue
      }
      if let new = after[key], new.value.elementsEqual(value.utf8), new.form == item.form {
        return .write(bytes, to: file.path)
      }
    }
    guard let invalid else {
      throw ConsoleError(
        .impossible,
        "The console edits only strings, numbers and booleans, and keeps their type. Edit \(file.path):\(item.origin.start.line) in a clone."
      )
    }
    return .write(invalid, to: file.path)
  }
}
