import Compiler
import GitSource
import Reconciler
import RecordModel

/// Tries a pull request that is valid as a merge commit with the other methods, which lose authors,
/// trailers and signatures.
struct MergeMethods: Sendable {
  enum Method: String { case squashed, rebased }

  struct Failure {
    let method: Method
    /// Nil if the result is unknown.
    let error: Diagnostic?

    /// The text that the pull request's title needs; nil if that would not help.
    var consent: String? {
      switch (method, error?.code) {
      case (.squashed, .pruneLimit), (.squashed, .pruneEmpty): "[allow-prune]"
      case (.squashed, .secretDeclassified): "[allow-plaintext]"
      default: nil
      }
    }

    var warning: Diagnostic {
      Diagnostic(
        .mergeMethod, .warning, at: SourceSpan(file: Settings.fileName),
        "the pull request may be refused if it is \(method.rawValue): "
          + (error?.message ?? "its commits can't be tried one by one"),
        hint: "use a merge commit"
          + (consent.map { ", or add '\($0)' to the title of the pull request" } ?? ""))
    }
  }

  /// The most commits for which a rebase is tried.
  private static let rebasedCommits: Int = 50
  /// The most authors who are tried as the author of a squash.
  private static let squashAuthors: Int = 5

  let source: GitConfigSource
  let head: CommitID
  let target: CommitID
  let cache: CompileCache

  private var repository: GitRepository { source.repository }

  func failures(after live: CommitID) async throws -> [Failure] {
    let commits: [CommitFacts] = try repository.commits(reachableFrom: head, butNotFrom: target)
      .map(repository.facts).filter { $0.parents.count == 1 }
    let hasRules: Bool = try [live, head].contains {
      try readSettings(repository.tree(of: $0))?.needsHistory != false
    }
    guard hasRules || commits.contains(where: { !$0.trailers.isEmpty }),
      let last: CommitFacts = commits.last,
      let merged: String = try repository.mergedTree(of: target, and: head)
    else { return [] }
    var found: [Failure] = []
    // Any author may have opened the pull request. Providers take its title from its only commit, or its first.
    for email in Set(commits.map(\.author.email)).sorted().prefix(Self.squashAuthors)
    where found.isEmpty {
      if let error = try await error(in: [(merged, email, commits[0].subject)], after: live) {
        found.append(Failure(method: .squashed, error: error))
      }
    }
    guard commits.count <= Self.rebasedCommits else {
      return found + [Failure(method: .rebased, error: nil)]
    }
    // A commit that conflicts on its own is left to the next one.
    let steps: [Step] = try commits.compactMap { facts in
      try (facts == last ? merged : repository.mergedTree(of: target, and: facts.commit)).map {
        ($0, facts.author.email, facts.subject + "\n\n" + (facts.body ?? ""))
      }
    }
    if let error = try await error(in: steps, after: live) {
      found.append(Failure(method: .rebased, error: error))
    }
    return found
  }

  private typealias Step = (tree: String, author: String, message: String)

  /// Adds commits to the target, and returns the first error of the last one.
  private func error(in steps: [Step], after live: CommitID) async throws -> Diagnostic? {
    var source: GitConfigSource = source
    var tip: CommitID = target
    for step in steps {
      let email: String = oneLine(step.author).filter { !"<>".contains($0) }
      tip = try repository.commit(
        .tree(step.tree), onto: tip, by: "configsync", email: email.isEmpty ? "unknown" : email,
        message: step.message + "\n")
      source.trialCommits.insert(tip)
    }
    tip = try await source.resolve(tip.text)
    guard tip != live else { return nil }
    return try await CommitReview(of: source, cache: cache).judge(tip, after: live).diagnostics
      .first { $0.severity == .error }
  }
}
