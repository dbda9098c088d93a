import Checkout
package import Compiler
package import GitSource
import Reconciler
package import RecordModel
package import Records

/// The worst verdict on the values that an edit copies, from the sources that publish them.
package struct CopyVerdict: Sendable {
  package let verdict: SourceVerdict
  /// The verdict for people; nil if it is `live`.
  package let explanation: String?
  /// True if the source has no filter, so that it may publish the keys without serving the environment.
  fileprivate var isOfWholeSource: Bool = false

  private init(_ verdict: SourceVerdict, subject: String, advice: String = "") {
    self.verdict = verdict
    explanation =
      switch verdict {
      case .live: nil
      case .harmful(let reason), .notYet(let reason), .unknown(let reason):
        "\(subject) \(reason)\(advice)"
      }
  }

  /// Asks one cluster's sources about the keys that they publish.
  ///
  /// - Returns: each verdict, with the keys that it is about.
  package static func all(
    on writers: [ValueWriter], in session: ClusterSession, clone: GitRepository
  )
    async throws -> [(keys: [ConfigPath], verdict: CopyVerdict)]
  {
    let records = try await session.records.snapshot()
    let origin = try await session.origin()
    let now = ReconcilerClock.system.now()
    let sources = try await records.plainStatuses()
    let instances = try await session.instances(records.revision ?? 0, origin)
    var found: [(keys: [ConfigPath], verdict: CopyVerdict)] = []
    for status in sources {
      for writer in writers {
        let keys = writer.keys.filter(status.publishes)
        guard let commit = writer.commit, !keys.isEmpty else { continue }
        var verdict = try await records.verdict(
          on: commit, about: keys, in: status.afterRestore(in: origin, now: now),
          isAncestor: status.head.flatMap { try? clone.isAncestor(commit, of: $0.commit) } == true,
          given: instances, now: now
        ) { later in writer.keptThrough.flatMap { try? clone.isAncestor(later, of: $0) } == true }
        // `configsync dev` on the user's machine says nothing about the environment that a remote feeds.
        if status.followsCheckout, clone.hasRemote, verdict == .live {
          verdict = .unknown("is live only in 'configsync dev'")
        }
        let context = session.context.map { " --context " + oneLine($0) } ?? ""
        let advice =
          if case .unknown = verdict { "" } else {
            ". 'configsync show \(commit.short)\(context)' has the details"
          }
        var answer = CopyVerdict(
          verdict, subject: "in source \(oneLine(status.name)), \(subject(commit, writing: keys))",
          advice: advice)
        answer.isOfWholeSource = status.scope.only.isAll
        found.append((keys, answer))
      }
    }
    return found
  }

  /// Returns the worst of some verdicts. A key that has none is unknown.
  ///
  /// - Parameter isComplete: false if a cluster has not answered. Its instances may be those that read the keys.
  package static func worst(
    of answers: [(keys: [ConfigPath], verdict: CopyVerdict)], on writers: [ValueWriter],
    isComplete: Bool = true
  )
    -> CopyVerdict
  {
    let answered = Set(answers.filter { isComplete || !$0.verdict.isOfWholeSource }.flatMap(\.keys))
    let missing = writers.compactMap { writer -> CopyVerdict? in
      let keys = writer.keys.filter { !answered.contains($0) }
      guard !keys.isEmpty else { return nil }
      let names = shortList(of: keys.map(\.text))
      guard let commit = writer.commit else {
        return CopyVerdict(.notYet("is not committed"), subject: "the value of \(names)")
      }
      return CopyVerdict(
        .unknown("whether \(commit.short) was rejected"),
        subject: (answers.contains { $0.keys.contains(keys[0]) }
          ? "a cluster that doesn't respond may publish" : "no cluster that responds publishes")
          + " \(names), so it is unknown")
    }
    let all = answers.map(\.verdict) + missing
    return all.max { $0.verdict.severity < $1.verdict.severity } ?? CopyVerdict(.live, subject: "")
  }

  private static func subject(_ commit: CommitID, writing keys: [ConfigPath]) -> String {
    "\(commit.short) (\(shortList(of: keys.map(\.text), limit: 2)))"
  }
}

extension Delivery {
  /// Asks all clusters about the values that an edit copies. A pull request and a working tree get a note unless those are live.
  ///
  /// - Parameter files: those that the edit was made in, which are of `tip` or of a working tree on top of it.
  /// - Throws: `OperationError` if a value is harmful or, for a push, if it isn't known to be live.
  package func checkCopies(
    of edit: KeyEdit, in files: SourceTree, at tip: CommitID?, of repository: GitRepository,
    cache: CompileCache
  ) async throws {
    let writers = try await repository.mergedWriters(
      of: edit.copiedKeys, in: files, at: tip, cache: cache)
    guard !writers.isEmpty else { return }
    let ask:
      @Sendable (ClusterSession) async throws -> [(keys: [ConfigPath], verdict: CopyVerdict)] = {
        try await CopyVerdict.all(on: writers, in: $0, clone: repository)
      }
    async let others = group.askOthers(ask)
    let own = try? await group.ask(group.current, ask)
    let (answers, gaps) = await others
    let worst = CopyVerdict.worst(
      of: (own ?? []) + answers.flatMap(\.answer), on: writers,
      isComplete: own != nil && gaps.isEmpty)
    if case .unknown = worst.verdict { for gap in gaps { tell("warning: " + gap.warning) } }
    guard let explanation = worst.explanation else { return }
    let refusal = "nothing was written: " + explanation
    switch worst.verdict {
    case .harmful: throw OperationError(.refused, refusal)
    case .notYet where route == .push:
      throw OperationError(.refused, refusal + ". Wait until it is live, or use --pull-request")
    case .unknown where route == .push:
      throw OperationError(
        .unknown,
        refusal
          + ". Use a context whose group shows that source and its instances, or --pull-request")
    case .live, .notYet, .unknown: tell("note: " + explanation)
    }
  }
}
