import Checkout
import Compiler
import RecordModel

/// The approval that a pull request needs, because its author doesn't own all keys that it changes, or accounts do.
struct OwnerApproval: Sendable {
  /// Keys with the same owners.
  private struct Group: Sendable {
    let owners: [String]
    var keys: [String]
  }

  /// The most owners of a group that are named. The text says how many more there are.
  private static let namedOwners: Int = 10

  let review: ReviewRequest?
  private let commit: CommitID
  private let needsSignature: Bool
  /// The keys that addresses own.
  private var groups: [Group] = []
  /// True if the check passes on the condition that an owner merges the pull request, as for a listed bot.
  private let isUpToMerger: Bool
  /// The branch of the pull request, once a new one is open.
  var branch: String?

  /// Returns nil if `owners` neither denies the commit nor requires a review.
  ///
  /// - Parameters:
  ///   - keys: the keys that it changes. The denials of other keys are those of earlier commits.
  ///   - settings: the settings of its parent.
  init?(
    of commit: CommitFacts, refusedWith diagnostics: [Diagnostic], needing needs: [ReviewNeed],
    changing keys: [ConfigPath], under settings: Settings
  ) {
    self.commit = commit.commit
    review = ReviewRequest(needs)
    needsSignature = settings.requiresSignatures
    let denied: [ConfigPath] = Set(diagnostics.filter { $0.code == .ownerDenied }.compactMap(\.key))
      .intersection(keys).sorted()
    isUpToMerger = settings.isBot(commit.author.email) && !settings.commonOwners(of: denied).isEmpty
    for key in denied {
      let owners: [String] = settings.commonOwners(of: [key])
      if let index: Int = groups.firstIndex(where: { $0.owners == owners }) {
        groups[index].keys.append(key.text)
      } else if !owners.isEmpty {
        groups.append(Group(owners: owners, keys: [key.text]))
      }
    }
    if groups.isEmpty, review == nil { return nil }
  }

  /// Nil if a review is all that it takes, which is the ordinary way.
  var warning: String? {
    guard !groups.isEmpty else { return nil }
    return
      (isUpToMerger
      ? "the pull request must be merged by" : "the pull request needs the approval of")
      + " an owner of " + lines { oneLine($0) }.joined(separator: ", and of ")
  }

  var instructions: [String] {
    let own: String =
      isUpToMerger
      ? "it is valid " + MergeVerdict.ownerCondition
      : branch.map { "an owner approves it with: " + command(for: $0) }
        ?? "the pull request's description has the command with which an owner approves it"
    return [review.map { "the pull request needs " + $0.summary }, groups.isEmpty ? nil : own]
      .compactMap(\.self)
  }

  /// Returns the command with which an owner approves. It publishes nothing else from their clone.
  ///
  /// - Parameter branch: the pull request's branch.
  private func command(for branch: String) -> String {
    [
      "git fetch origin \(branch)", "git switch --detach FETCH_HEAD",
      "git commit --allow-empty --only\(needsSignature ? " -S" : "") -m Approve -m '\(Approval.line(for: [.commit(commit)]))'",
      "git push origin HEAD:refs/heads/\(branch)", "git switch -",
    ].joined(separator: " && ")
  }

  /// Returns the sections of the pull request's description, in Markdown. They have no values.
  func markdown(for branch: String) -> String {
    [review?.markdown, groups.isEmpty ? nil : markdown(forAddressesAt: branch)].compactMap(\.self)
      .joined(separator: "\n\n")
  }

  private func markdown(forAddressesAt branch: String) -> String {
    let owners: [String] = lines(quoting: ReviewRequest.code)
    guard !isUpToMerger else {
      return """
        ### An owner must merge this

        \(owners.map { "- " + $0 }.joined(separator: "\n"))

        Use a merge commit, because a squash or a rebase would have the bot as its author.
        """
    }
    return """
      ### An owner must approve this

      \(owners.map { "- " + $0 }.joined(separator: "\n"))

      A review is not enough. The check passes once an owner of each of these keys has run this in a clone:

      ```sh
      \(command(for: branch).replacing(" && ", with: " &&\n  "))
      ```

      Then use a merge commit, because a squash or a rebase loses the approval.
      """
  }

  private func lines(quoting quoted: (String) -> String) -> [String] {
    groups.map { group in
      shortList(of: group.keys.map(quoted)) + " ("
        + shortList(of: group.owners.map(quoted), limit: Self.namedOwners) + ")"
    }
  }
}
