import Checkout
package import Compiler
package import GitSource
import Reconciler
package import RecordModel

/// The content of a rollback commit, for the CLI and the console.
package struct Rollback {
  package enum Goal: Hashable, Sendable {
    /// Undoes all changes from `previous` to the commit. The default is the commit's first parent.
    case revert(LiveFiles, previous: LiveFiles? = nil)
    /// Returns to the keys of a commit.
    case restore(LiveFiles)
  }

  /// A change to undo, and the keys whose files that edits.
  private typealias Step = (
    before: LiveFiles, after: LiveFiles, rules: RollbackPlan.Rules, only: KeyFilter
  )

  package let parent: CommitID
  /// The commit whose state the rollback returns to.
  package let earlier: CommitID
  package private(set) var message: String
  /// The ID of the commit's root tree.
  package private(set) var tree: String = ""
  package private(set) var changesNothing: Bool = false
  /// The files that the undone commits changed, and that the keys don't need.
  package private(set) var untouched: [String] = []
  /// The SOPS files that would regain a removed recipient.
  private var widenedFiles: [String] = []
  /// See `RollbackPlan.delegated`.
  private(set) var delegated: [ConfigPath] = []
  private var deviations: [ConfigPath] = []
  /// True if no file changes only because an invalid branch hides which ones the keys need.
  private var isUndecided: Bool = false
  private(set) var files: SourceTree
  private let repository: GitRepository
  private let cache: CompileCache

  /// Prepares the rollback as a child of `parent`. No branch or working tree changes.
  ///
  /// - Parameters:
  ///   - waiting: if set, a revert also undoes all commits after this one.
  ///   - live: the live files, which verify the revert of a live change if `parent` does not compile.
  ///   - accepted: the files whose secrets a restore keeps; nil for those of `parent`.
  ///   - reach: the keys whose change a revert undoes; nil for those of `cache`.
  /// - Throws: `GitError.conflicts` if later commits have changed the same values.
  package init(
    _ goal: Goal, onto parent: CommitID, droppingAllAfter waiting: LiveFiles? = nil,
    verifiedOn live: LiveFiles? = nil, keeping secrets: EarlierFiles.KeptSecrets = .ciphertexts([]),
    of accepted: LiveFiles? = nil, reaching reach: KeyFilter? = nil, in repository: GitRepository,
    cache: CompileCache = CompileCache()
  ) async throws {
    self.parent = parent
    self.repository = repository
    self.cache = cache
    var steps: [Step] = []
    switch goal {
    case .restore(let state):
      earlier = state.latestCommit
      steps = [(state, LiveFiles(parent), .kept, cache.only)]
      message = Rollback.message(restoring: try repository.facts(of: earlier))
    case .revert(let state, let previous):
      let facts: CommitFacts = try repository.facts(
        of: previous?.rollbacks.last?.part ?? state.latestCommit)
      guard let before: LiveFiles = previous ?? facts.parents.first.map({ LiveFiles($0) }) else {
        throw GitError.missingParent(commit: facts.commit.short)
      }
      earlier = before.latestCommit
      message = Rollback.message(
        reverting: facts, since: earlier, droppingAllAfter: waiting?.commit)
      if let waiting { steps = [(waiting, LiveFiles(parent), .reverted, cache.only)] }
      if try waiting.map({ try repository.isAncestor(state.commit, of: $0.commit) }) ?? true {
        steps.append((before, state, .reverted, reach ?? cache.only))
      }
    }
    func load(_ files: LiveFiles) async throws -> SourceTree {
      try await Rollback.tree(of: files, in: repository, cache: cache)
    }
    let branch: SourceTree = try await load(LiveFiles(parent))
    files = branch
    for (before, after, rules, only) in steps {
      var standIn: SourceTree?
      if let live, waiting == nil, rules == .reverted, !compiles(files) {
        standIn = try await load(live)
      }
      var target: SourceTree = try await load(before)
      if rules == .kept {
        let current: SourceTree = try await load(accepted ?? LiveFiles(parent))
        target = EarlierFiles(target, for: current, keeping: secrets, cache: cache).tree
      }
      let undone: SourceTree = try await load(after)
      var plan = try RollbackPlan(
        before: target, after: undone, current: standIn ?? files, rules: rules,
        cache: cache.publishing(only: only))
      if let standIn, plan.conflicts.isEmpty { try plan.rebase(from: standIn, onto: files) }
      try check(plan.conflicts, undoing: after.latestCommit, from: target, to: undone)
      files = plan.tree
      deviations += plan.deviations + plan.strays
      delegated += plan.delegated
      untouched += plan.untouched.map { repository.directory.prefix + $0 }
    }
    if case .revert = goal, live != nil, waiting == nil { try keepOwnedSettings(of: branch) }
    try writeTree(replacing: branch)
    isUndecided = live == nil && changesNothing && !untouched.isEmpty && !compiles(files)
  }

  private func compiles(_ tree: SourceTree) -> Bool {
    compileValues(tree, cache: cache).keySpace != nil
  }

  private mutating func keepOwnedSettings(of branch: SourceTree) throws {
    guard let (tree, kept) = try RuleChanges.keepingOwnedSettings(of: branch, in: files),
      compiles(tree) == compiles(files)
    else { return }
    files = tree
    untouched += kept.map(\.description)
  }

  private mutating func writeTree(replacing branch: SourceTree) throws {
    try repository.requireSettings(in: files)
    try checkDelegation(since: branch)
    widenedFiles = SOPSRecipients.filesThatRegainOne(in: files, since: branch)
    tree = try repository.writeTree(files, onto: parent)
    changesNothing = try repository.facts(of: parent).tree == tree
  }

  private func check(
    _ conflicts: [String], undoing commit: CommitID, from old: SourceTree, to new: SourceTree
  ) throws {
    guard !conflicts.isEmpty else { return }
    let current: Compilation = compileValues(files, cache: cache)
    let keys: [KeySpace] = ([old, new].map { compileValues($0, cache: cache) } + [current]).map {
      $0.knownKeys ?? .empty
    }
    let third: [KeySpaceDiff.Change] = KeySpaceDiff(from: keys[0], to: keys[1]).changes.filter {
      !$0.old.hasValue(of: keys[2][$0.key]) && !$0.new.hasValue(of: keys[2][$0.key])
    }
    // Another ciphertext may have the same plaintext.
    let plain: [String] = third.filter { keys[2][$0.key]?.secret == nil && !current.hides($0.key) }
      .map(\.key.text)
    let encrypted = Set(keys[2].items.filter { $0.value.secret != nil }.map(\.value.origin.file))
    guard plain.isEmpty, encrypted.isSuperset(of: conflicts) else {
      throw GitError.conflicts(
        commit: commit.short, paths: conflicts.map { repository.directory.prefix + $0 }, keys: plain
      )
    }
    // A key rotation or a SOPS checksum conflicts although no value does, and merging them takes a private key.
    throw OperationError(
      .refused,
      "reverting \(commit.short) conflicts with later changes to \(shortList(of: conflicts)), whose secrets can't be merged without a key. "
        + "Set the earlier values with 'configsync secret seal' or 'sops set'. To restore them at once, add --emergency --reason TEXT"
    )
  }

  /// Delegating a prefix again would leave its keys as they are.
  private func checkDelegation(since branch: SourceTree) throws {
    guard let known: DelegatedPrefixes = readSettings(branch)?.delegated,
      case let keys = delegated.filter({ !known.contains($0) }), !keys.isEmpty
    else { return }
    throw OperationError(
      .refused,
      "the earlier values of \(shortList(of: keys.map(\.text))) came from another source, so Git can't restore them here. Use --emergency --reason TEXT"
    )
  }

  func checkRecipients() throws {
    guard !widenedFiles.isEmpty else { return }
    throw OperationError(
      .refused,
      "nothing was written, because \(shortList(of: widenedFiles)) would be encrypted for a SOPS recipient again that has been removed. "
        + "Set the earlier values with 'sops set', or restore them with --emergency --reason TEXT. If the removal was the mistake, add --force"
    )
  }

  /// The reason why the commit would not have the intended outcome; nil if it would.
  package var mismatch: String? {
    if isUndecided {
      return "the branch does not compile, so it is unknown whether keys depend on "
        + shortList(of: untouched)
    }
    guard !deviations.isEmpty else { return nil }
    return "undoing the files would give the wrong result for "
      + "\(shortList(of: deviations.map(\.text))): later commits override or change the "
      + "values that are rolled back"
  }

  private static func tree(of files: LiveFiles, in repository: GitRepository, cache: CompileCache)
    async throws -> SourceTree
  {
    if let tree: SourceTree = try await FileHistory(of: GitConfigSource(repository), cache: cache)
      .tree(of: files)
    {
      return tree
    }
    let commit: CommitID = files.latestCommit
    throw GitError.failed(
      operation: "return to commit \(commit.short)",
      reason: try repository.holds(commit)
        ? "its emergency rollback conflicts with its files; name an earlier revision with --to"
        : "this clone lacks it; run 'git fetch origin \(commit)'")
  }

  private static func message(restoring facts: CommitFacts) -> String {
    "Roll back to \"\(facts.subject)\"\n\nThis restores the state of commit \(facts.commit).\n"
  }

  private static func message(
    reverting facts: CommitFacts, since before: CommitID, droppingAllAfter live: CommitID?
  ) -> String {
    "Revert \"\(facts.subject)\"\(live == nil ? "" : " and all waiting commits")\n\n"
      + "This reverts commit \(facts.commit)"
      + (before == facts.parents.first ? "" : ",\n\(CommitFacts.baseMarker)\(before)")
      + (live.map { ",\nand the commits after \($0)" } ?? "") + ".\n"
  }
}
