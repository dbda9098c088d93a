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
    /// True if this happens only with an opener or a title that the commits don't suggest.
    var isConditional: Bool = false
    /// The key that would get a temporary value, although the result is valid.
    var draft: ConfigPath?

    /// The text that the pull request's title needs; nil if that would not help.
    var consent: String? {
      switch (method, error?.code) {
      case (.squashed, .pruneLimit), (.squashed, .pruneEmpty), (.squashed, .composeRemoved):
        "[allow-prune]"
      case (.squashed, .secretDeclassified): "[allow-plaintext]"
      default: nil
      }
    }

    /// The end of a status that starts with "valid if merged".
    var condition: String {
      guard draft == nil else {
        return "but a rebase publishes a draft without 'overwritten: skip'"
      }
      return consent.map { "with \($0) in the title if squashed" }
        ?? (isConditional
          ? "with an owner as its opener if squashed" : "but not \(method.rawValue)")
    }

    var diagnostic: Diagnostic {
      if let draft {
        return Diagnostic(
          .mergeMethod, .note, at: SourceSpan(file: Settings.fileName),
          "a rebase merge would publish a draft of '\(draft.text)' that a later commit overwrites",
          hint: "squash or merge the pull request, or set 'overwritten: skip'")
      }
      if isConditional {
        return Diagnostic(
          .mergeMethod, .note, at: SourceSpan(file: Settings.fileName),
          "to be squashed, the pull request must "
            + (consent.map { "have '\($0)' in its title" } ?? "be opened by an owner of its keys"))
      }
      return Diagnostic(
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

  func failures(after live: LiveFiles) async throws -> [Failure] {
    let commits: [CommitFacts] = try repository.commits(reachableFrom: head, butNotFrom: target)
      .map(repository.facts).filter { $0.parents.count == 1 }
    let hasRules: Bool = try [live.commit, head].contains {
      try readSettings(repository.tree(of: $0))?.needsHistory != false
    }
    let mayFail: Bool = hasRules || commits.contains { !$0.trailers.isEmpty }
    guard mayFail || commits.count > 1,
      let last: CommitFacts = commits.last,
      let merged: String = try repository.mergedTree(of: target, and: head)
    else { return [] }
    var found: [Failure] =
      mayFail ? try await failures(ofSquashing: commits, into: merged, after: live) : []
    guard commits.count <= Self.rebasedCommits else {
      return mayFail ? found + [Failure(method: .rebased, error: nil)] : []
    }
    // A commit that conflicts on its own is left to the next one.
    let steps: [Step] = try commits.compactMap { facts in
      try (facts == last ? merged : repository.mergedTree(of: target, and: facts.commit)).map {
        ($0, facts.author.email, facts.subject + "\n\n" + (facts.body ?? ""))
      }
    }
    if mayFail, let error = try await error(in: steps, after: live) {
      found.append(Failure(method: .rebased, error: error))
    } else if steps.count > 1, try await live == LiveFiles(source.resolve(target.text)),
      case (let review, let tip) = try await adding(steps),
      let key: ConfigPath = try await review.draft(upTo: tip, after: live.commit)
    {
      found.append(Failure(method: .rebased, error: nil, draft: key))
    }
    return found
  }

  /// A squash has the pull request's opener and title, which Git doesn't know. Usually they are one of the authors
  /// and the first subject.
  private func failures(
    ofSquashing commits: [CommitFacts], into tree: String, after live: LiveFiles
  )
    async throws -> [Failure]
  {
    let title: String = commits[0].subject
    let authors: [String] = Set(commits.map(\.author.email)).sorted()
    for email in authors.prefix(Self.squashAuthors) {
      if let error = try await error(in: [(tree, email, title)], after: live) {
        return [Failure(method: .squashed, error: error)]
      }
    }
    var found: [Failure] = []
    for step in [(tree, "", title), (tree, authors[0], title.replacing("[", with: "("))] {
      if let error = try await error(in: [step], after: live) {
        found.append(Failure(method: .squashed, error: error, isConditional: true))
      }
    }
    return found
  }

  private typealias Step = (tree: String, author: String, message: String)

  /// Adds commits to the target, and returns the first error of the last one.
  private func error(in steps: [Step], after live: LiveFiles) async throws -> Diagnostic? {
    let (review, tip) = try await adding(steps)
    guard tip != live.commit else { return nil }
    return try await review.judge(tip, on: live).diagnostics.first { $0.severity == .error }
  }

  private func adding(_ steps: [Step]) async throws -> (review: CommitReview, tip: CommitID) {
    var source: GitConfigSource = source
    var tip: CommitID = target
    for step in steps {
      let email: String = oneLine(step.author).filter { !"<>".contains($0) }
      tip = try repository.commit(
        .tree(step.tree), onto: tip, by: "configsync", email: email.isEmpty ? "unknown" : email,
        message: step.message + "\n")
      source.trialCommits.insert(tip)
    }
    return (CommitReview(of: source, cache: cache), try await source.resolve(tip.text))
  }
}
