/// The way in which a commit reached the followed branch, as far as Git has recorded it.
package struct MergeRecord: Hashable, Sendable, Codable {

  /// The person who merged; nil if Git names only the author or the Git provider.
  package var by: CommitFacts.Person?
  /// The reference of the pull request, such as `#12` or, at GitLab, `!12`.
  package var pullRequest: String?

  /// Reads a merge commit, or the commit of a squash or rebase merge.
  package init(of facts: CommitFacts) {
    let merger: CommitFacts.Person =
      facts.parents.count > 1 || facts.writer != facts.author ? facts.author : facts.committer
    if !merger.isProvider,
      facts.parents.count > 1 || merger.email.lowercased() != facts.writer.email.lowercased()
    {
      by = merger
    }
    pullRequest = Self.pullRequest(subject: facts.subject, body: facts.body ?? "")
  }

  /// Recognizes the default messages of GitHub, Gitea, GitLab, Bitbucket and Azure DevOps.
  private static func pullRequest(subject: String, body: String) -> String? {
    func number(after marker: String, in text: Substring) -> String? {
      guard let start = text.ranges(of: marker).last?.upperBound else { return nil }
      let digits: Substring = text[start...].prefix { $0.isASCII && $0.isNumber }
      return digits.isEmpty ? nil : (marker == "!" ? "!" : "#") + digits.prefix(12)
    }
    for line in body.split(whereSeparator: \.isNewline).reversed() {
      if line.hasPrefix("See merge request ") { return number(after: "!", in: line) }
      if line.hasPrefix("Reviewed-on: ") { return number(after: "/pulls/", in: line) }
    }
    // A revert quotes another commit's subject, with that commit's pull request.
    guard subject.hasPrefix("Merge") else {
      return subject.hasSuffix(")") ? number(after: "(#", in: subject.suffix(16)) : nil
    }
    return ["(#", "pull request #", "Merged PR "].lazy
      .compactMap { number(after: $0, in: subject[...]) }.first
  }
}
