public import ConfigModel

/// A refused commit. Its changes are published together with the next commit that is accepted.
public struct CarriedCommit: Sendable {
  /// The person who is responsible for a commit.
  package enum Author {
    /// The addresses of the signer if signatures are required, and otherwise of the author.
    case known([String])
    /// Signatures are required, and the commit has no trusted one.
    case unverified
    /// The commit stands for many refused commits.
    case several(suggesting: Approval)
  }

  public var facts: CommitFacts
  let contributor: Contributor
  let tree: SourceTree

  /// Creates a commit for which its author is responsible.
  public init(_ facts: CommitFacts, _ tree: SourceTree) {
    self.init(facts, by: .known([facts.author.email]), approvedBy: [], tree)
  }

  /// - Parameter approvers: the addresses of those who have approved the commit. They count like its author's.
  package init(
    _ facts: CommitFacts, by author: Author, approvedBy approvers: [String], _ tree: SourceTree
  ) {
    var contributor: Contributor = Contributor([], of: facts.commit)
    switch author {
    case .known(let addresses): contributor = Contributor(addresses, of: facts.commit)
    case .unverified: contributor.name = "an unverified author (\(facts.author.email))"
    case .several(let approval):
      contributor.name = "an author of the refused commits up to \(facts.commit.short)"
      contributor.approval = approval
      contributor.isMerger = true
    }
    if facts.parents.count > 1 { contributor.isMerger = true }
    contributor.addresses.formUnion(approvers.map(MailAddress.init))
    self.facts = facts
    self.contributor = contributor
    self.tree = tree
  }
}
