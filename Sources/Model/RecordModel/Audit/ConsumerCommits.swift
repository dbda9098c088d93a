/// The commits behind a consumer's revisions. A consumer reports the revision at which it read its keys,
/// which may belong to any other write.
package struct ConsumerCommits: Hashable, Sendable, Codable {
  package struct Commit: Hashable, Sendable, Codable {
    package let revision: Int64
    package let commit: CommitID
    package let author: String
    package let title: String
    /// The source that wrote the revision; nil if it is unknown.
    package let source: String?

    package init(
      revision: Int64, commit: CommitID, author: String, title: String, source: String? = nil
    ) {
      self.source = source
      self.revision = revision
      self.commit = commit
      self.author = oneLine(author, bytes: 200)
      self.title = oneLine(title, bytes: 200)
    }

    /// The command that undoes the revision. Another cluster has other revisions, and lacks the source.
    package var rollbackCommand: String {
      "configsync rollback \(revision)" + (source.map { " --source " + oneLine($0) } ?? "")
    }

    package var text: String { "\(commit.short) (revision \(revision)) by \(author): \(title)" }
  }

  /// The commit that last changed the accepted keys, or a later one with the same keys.
  package var running: Commit?
  /// The commits that may have caused a rejection, latest first.
  package var suspects: [Commit] = []
  /// True if other commits may have caused it, too.
  package var hasMore: Bool = false
  /// The time of the first change to its keys that the consumer has neither accepted nor rejected.
  package var behindSince: String?

  package init() {}

  /// Returns the next step for consumers that have rejected their keys.
  package static func advice(for consumers: [ConsumerRecord]) -> String {
    let suspects: [Commit] = consumers.flatMap { $0.commits?.suspects ?? [] }
    let start: String = "push a commit that fixes the keys, or "
    guard Set(suspects.map(\.revision)).count == 1,
      consumers.allSatisfy({ $0.commits?.hasMore == false })
    else {
      return start
        + "find the cause with 'configsync log \(oneLine(consumers.first?.prefix ?? "/"))' and run 'configsync rollback REVISION'"
    }
    return start + "run '\(suspects[0].rollbackCommand)'"
  }
}
