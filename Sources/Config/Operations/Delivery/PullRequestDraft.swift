package import GitSource
package import RecordModel

/// The pull request of a commit that `set`, `rollback` or the console has written.
package struct PullRequestDraft: Sendable {
  /// A pull request with the same purpose.
  package struct Duplicate: Sendable {
    package let url: String
    /// Nil unless its branch has moved since it was opened.
    package let warning: String?
  }

  /// The size at which a subject is cut. Providers limit the title, which must keep its consents.
  private static let subjectBytes: Int = 160

  private let commit: CommitFacts
  private let base: String
  private let proposed: ProposalBranch

  /// - Parameter purpose: see `ProposalBranch`.
  package init(of commit: CommitFacts, into base: String, purpose: [UInt8]) {
    self.commit = commit
    self.base = base
    proposed = ProposalBranch(for: commit.commit, into: base, purpose: purpose)
  }

  /// The new branch, to which the commit must be pushed before `open`.
  package var branch: String { proposed.name }

  package func duplicate(at provider: ForgeClient) async throws -> Duplicate? {
    guard
      let open: OpenPullRequest = try await proposed.duplicate(among: provider.openPullRequests()),
      let url: String = open.url
    else { return nil }
    let warning: String =
      "its branch has changed since it was opened, so it may have other values now"
    return Duplicate(url: url, warning: ProposalBranch.isUntouched(open) ? nil : warning)
  }

  /// Returns the URL of the new pull request, and the reason if its review could not be requested.
  ///
  /// - Parameters:
  ///   - remark: at most 60 bytes for the end of the title.
  ///   - text: the description; nil for the body of the commit's message.
  package func open(
    at provider: ForgeClient, remark: String = "", text: String? = nil, review: ReviewRequest?
  ) async throws
    -> (url: String, problem: String?)
  {
    let subject: String = commit.subject
    let end: String.Index = subject.firstRange(of: " [allow-")?.lowerBound ?? subject.endIndex
    return try await provider.openPullRequest(
      from: branch, into: base,
      title: oneLine(String(subject[..<end]), bytes: Self.subjectBytes) + subject[end...].prefix(32)
        + remark,
      text: text ?? commit.body ?? "", reviewers: review?.reviewers ?? [])
  }
}
