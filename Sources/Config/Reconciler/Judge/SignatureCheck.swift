import Compiler
public import ConfigModel

/// A check of the signatures of all commits that a change brings.
public struct SignatureCheck: Sendable {
  public struct Answer: Sendable {
    /// The trusted signer of the change itself; nil if it has none.
    public var signer: Signer?
    public var findings: [Diagnostic]
    /// The verdict on each commit that was checked.
    var verdicts: [(commit: CommitID, verdict: SignatureVerdict)] = []

    /// The answer if signatures are not required.
    public static let none = Answer(signer: nil, findings: [])
  }

  private let source: any ConfigSource

  public init(_ source: some ConfigSource) { self.source = source }

  init(of source: any ConfigSource) { self.source = source }

  /// Checks each commit that is reachable from `commit` but not from `base`.
  ///
  /// - Parameter base: the commit that was applied before; its history was checked then.
  /// - Throws: the source's error, if a signature can't be checked.
  public func check(_ commit: CommitID, after base: CommitID?) async throws -> Answer {
    var commits: [SignedCommit] = []
    var signer: Signer?
    var verdicts: [(commit: CommitID, verdict: SignatureVerdict)] = []
    for id in try await source.commits(reachableFrom: commit, butNotFrom: base) {
      let verdict = try await source.signature(of: id)
      if id == commit, case .trusted(let known) = verdict { signer = known }
      verdicts.append((id, verdict))
      commits.append(SignedCommit(try await source.facts(of: id), verdict))
    }
    return Answer(signer: signer, findings: signatureFindings(commits), verdicts: verdicts)
  }
}
