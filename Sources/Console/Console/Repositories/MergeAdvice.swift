import Compiler
import GitSource
import Operations
import RecordModel

/// Instructions for merging a pull request of the console, whose commit is unsigned and has no owner as its author.
struct MergeAdvice: Hashable, Sendable {
  /// Limit of the owners that are named. The text indicates that there are more.
  static let namedOwners: Int = 10

  let commit: CommitID
  let needsSignature: Bool
  /// The addresses that own all changed keys, sorted; nil if the keys have no owners.
  let owners: [String]?
  let review: ReviewRequest?

  /// - Parameters:
  ///   - diagnostics: the result of validating the commit as it is.
  ///   - settings: the settings of the live commit.
  init(
    for commit: CommitID, refusedWith diagnostics: [Diagnostic],
    needing review: ReviewRequest? = nil, under settings: Settings
  ) {
    self.commit = commit
    self.review = review
    needsSignature = diagnostics.contains { $0.code == .signatureMissing }
    let denied: [Diagnostic] = diagnostics.filter { $0.code == .ownerDenied }
    owners = denied.isEmpty ? nil : settings.commonOwners(of: denied.compactMap(\.key))
  }

  /// The conditions for the preview; nil if there are none.
  var summary: String? {
    let start: String? = review.map { "It needs \($0.summary)." }
    guard needsSignature || owners != nil else { return start }
    let person: String = owners == nil ? "a trusted signer" : "an owner"
    return (start.map { $0 + " " } ?? "")
      + "It goes live once \(person) merges it as the pull request describes."
  }

  /// Returns the section of the pull request's description, in Markdown.
  func markdown(for provider: ForgeKind, branch: String) -> String {
    let buttons: (merge: String, squash: String) = MergeAdvice.buttons(of: provider)
    var paragraphs: [String] = [review?.markdown, "### How to merge"].compactMap(\.self)
    switch (needsSignature, owners != nil) {
    case (false, false):
      paragraphs.append("Any merge method works: merge commit, squash or rebase.")
      return paragraphs.joined(separator: "\n\n")
    case (false, true):
      paragraphs += [
        "This changes keys that have owners. \(ownerSentence)",
        "**An owner must merge it with \(buttons.merge).** Don't squash, rebase or fast-forward: "
          + "the resulting commit would not have the owner as its author, and would be refused.",
      ]
    case (true, false):
      paragraphs += [
        "The branch requires signed commits, and this commit is unsigned.",
        "**If the reconciler trusts the Git provider's signing key, use \(buttons.squash).** "
          + "Otherwise, use no merge button. A trusted signer runs this on the up-to-date target branch:",
        commands(fetching: branch),
      ]
    case (true, true):
      paragraphs += [
        "The branch requires signed commits, and this changes keys that have owners. \(ownerSentence)",
        "**Use no merge button, not even squash:** the Git provider can't sign as an owner. "
          + "An owner runs this on the up-to-date target branch:",
        commands(fetching: branch),
      ]
    }
    paragraphs.append(
      "If the merge is refused, `configsync status` shows how to approve or revert it. No force push is needed."
    )
    return paragraphs.joined(separator: "\n\n")
  }

  private var ownerSentence: String {
    guard let owners, !owners.isEmpty else {
      return "No one owns all of them, so the other owners must approve the merge afterwards."
    }
    let names: [String] = owners.prefix(MergeAdvice.namedOwners).map(ReviewRequest.code)
    return "Owners: " + names.joined(separator: ", ")
      + (owners.count > names.count ? " and others." : ".")
  }

  /// The commands merge the commit by its ID, so that later pushes to the branch are not signed with it.
  private func commands(fetching branch: String) -> String {
    """
    ```sh
    git fetch origin \(branch)
    git merge --no-ff --no-log -S -m 'Merge \(branch)' -m '\(Approval.line(for: [.commit(commit)]))' \(commit)
    git push
    ```
    """
  }

  private static func buttons(of provider: ForgeKind) -> (merge: String, squash: String) {
    if provider == .gitlab {
      return (
        "\"Merge\", in a project whose merge method creates a merge commit",
        "\"Merge\" with \"Squash commits\" selected"
      )
    }
    return provider == .gitea
      ? ("\"Create merge commit\"", "\"Create squash commit\"")
      : ("\"Create a merge commit\"", "\"Squash and merge\"")
  }
}
