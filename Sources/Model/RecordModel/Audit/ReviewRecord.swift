/// The way in which some commits reached the followed branch, as the Git provider has recorded it.
package struct ReviewRecord: Hashable, Sendable, Codable {
  package var commits: [CommitID]
  /// Such as `#12` or, at GitLab, `!12`; nil if the commits were pushed without a pull request.
  package let pullRequest: String?
  /// The accounts, such as `@ada`, whose approvals held for the merged change, sorted; nil if they are unknown.
  package let approvers: [String]?
  package let merger: String?

  package init(of commits: [CommitID], pullRequest: String?, approvers: [String]?, merger: String?)
  {
    self.commits = commits
    self.pullRequest = pullRequest
    self.approvers = approvers
    self.merger = merger
  }
}
