import Checkout
package import Compiler
package import GitSource
package import Reconciler
package import RecordModel
package import Records

/// The expected effect of a new commit on a source's live keys, for `ChangePlan`.
package struct ChangeForecast: Sendable {
  /// The number of waiting commits that are searched for a value that the new one replaces.
  private static let searchedCommits: Int = 20

  /// Its key space is nil if the commit's files, author or signature would be refused.
  package private(set) var compilation: Compilation
  /// The changes of refused commits that go live with this one.
  package private(set) var carried: [VisibleChange] = []
  package private(set) var warnings: [String] = []
  /// The freeze that would hold the commit.
  package private(set) var freeze: Freeze?

  /// Returns nil if the commit does not follow the live one.
  ///
  /// - Parameter own: the keys and fields that the commit is meant to change; nil if it is meant to change all that it does.
  package init?(
    of commit: CommitID, changing own: [ConfigPath]?, for source: StoredSource,
    in repository: GitRepository, clock: ReconcilerClock, cache shared: CompileCache
  ) async throws {
    guard let live: LiveFiles = source.status.liveFiles,
      source.status.isContained(in: commit, of: repository)
    else { return nil }
    let cache: CompileCache = shared.publishing(only: source.status.scope.only)
    let git = GitConfigSource(repository)
    let tip: CommitID = try await git.resolve(commit.text)
    let files: Compilation = compileValues(try await git.tree(of: tip), cache: cache)
    compilation = files
    guard tip != live.commit else { return }
    let review = CommitReview(
      of: git, as: try await source.view(clock: clock, cache: cache),
      cut: try repository.shallowCommits())
    let prediction: CommitReview.Prediction = try await review.predict(tip, on: live)
    if !source.status.followsCheckout { freeze = prediction.freeze }
    warnings = freeze.map { ["a freeze holds the change until \($0.endText)"] } ?? []
    if prediction.isHeld, let blocker: CommitFacts = prediction.blocker {
      // The commit is valid, and goes live once the other one is fixed.
      let reason: String = prediction.compilation.diagnostics[0].message
      warnings += [
        "the change can't go live until \(blocker.shortDescription) is reverted or fixed: \(reason)"
      ]
      return
    }
    compilation = prediction.compilation
    let history = FileHistory(of: git, cache: cache)
    guard let result: KeySpace = files.keySpace, !prediction.after.reverts.contains(tip) else {
      return
    }
    guard let own else { return }
    if let tree: SourceTree = try await history.tree(of: prediction.before.committed) {
      carried = Self.changes(from: compileValues(tree, cache: cache), to: files).filter { change in
        !own.contains(where: change.key.overlaps)
      }
    }
    guard let now: KeySpace = try await history.keys(of: live.committed) else { return }
    let others: [ConfigPath] = result.changedFields(since: now).filter {
      !own.contains(where: $0.overlaps)
    }
    warnings += [Self.warning(about: others.map(\.text), releasedBy: "change")].compactMap(\.self)
    try await noteReplacedCommits(below: tip, after: live.commit, changing: own, in: git, history)
  }

  /// Returns the warning that a commit publishes the changes of waiting ones; nil if there are none.
  static func warning(about keys: [String], releasedBy noun: String) -> String? {
    keys.isEmpty
      ? nil
      : "commits that are not live yet go live with the \(noun), and change " + shortList(of: keys)
  }

  private static func changes(from old: Compilation, to new: Compilation) -> [VisibleChange] {
    guard let oldKeys: KeySpace = old.keySpace, let newKeys: KeySpace = new.keySpace else {
      return []
    }
    let diff = KeySpaceDiff(from: oldKeys, to: newKeys)
    return diff.visible(
      given: (old.diagnostics, new.diagnostics), declassified: Declassification(in: diff))
  }

  /// Warns if the commit replaces a value of someone else's commit that is not live yet.
  private mutating func noteReplacedCommits(
    below tip: CommitID, after live: CommitID, changing own: [ConfigPath], in git: GitConfigSource,
    _ history: FileHistory
  ) async throws {
    let author: String = try await git.facts(of: tip).author.email
    var replaced: [String] = []
    for id in try await git.firstParents(from: tip, until: live, limit: Self.searchedCommits)
      .dropFirst()
    {
      let commit: CommitFacts = try await git.facts(of: id)
      guard commit.changeAuthor.email != author, let parent: CommitID = commit.parents.first,
        try await !git.isAncestor(id, of: live),
        let old: KeySpace = try await history.keys(of: LiveFiles(parent)),
        let new: KeySpace = try await history.keys(of: LiveFiles(id)),
        new.changedFields(since: old).contains(where: { own.contains(where: $0.overlaps) })
      else { continue }
      replaced.append(commit.shortDescription)
    }
    guard !replaced.isEmpty else { return }
    warnings.append(
      "this replaces values of commits that are not live yet: " + shortList(of: replaced))
  }
}

extension SourceStatus {
  /// Returns true if a commit is known to follow the live one. A shallow clone may end in between.
  package func isContained(in commit: CommitID, of repository: GitRepository) -> Bool {
    head.flatMap { try? repository.isAncestor($0.commit, of: commit) } == true
  }
}
