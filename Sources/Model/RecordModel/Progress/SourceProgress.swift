/// The commits that a reconciler has seen on a source's branch, and that have no record of their own.
///
/// A run writes it only if readers would get something else from it. So a commit that goes live costs no write.
package struct SourceProgress: Hashable, Sendable, Codable {
  /// A commit after the live one. One that was refused is listed only if it doesn't concern the source.
  package struct WaitingCommit: Hashable, Sendable, Codable {
    /// The commit, without its body.
    package let facts: CommitFacts
    package var reach: CommitReach?
    /// True if the commit doesn't concern the source, which has a filter.
    package var isUnrelated: Bool = false
    package var isRefused: Bool = false

    package init(_ facts: CommitFacts) {
      var brief: CommitFacts = facts
      brief.body = nil
      self.facts = brief
    }
  }

  /// Consecutive commits that change only other directories than the source's.
  package struct OutsideCommits: Hashable, Sendable, Codable {
    /// The first `SourceProgress.digits` of each ID.
    package var commits: [String]
    /// See `CommitReach.directories`.
    package let directories: [String]?
    /// True if the source has applied its last commit before them.
    package let isReached: Bool

    package init(commits: [String], directories: [String]?, isReached: Bool) {
      self.commits = commits
      self.directories = directories
      self.isReached = isReached
    }
  }

  /// The number of the latest commits that each list may have. The outcome of an older one is unknown until it has a record.
  package static let commitLimit: Int = 100
  /// The largest size of the record. Beyond it, the oldest commits are left out.
  package static let byteLimit: Int = 64 << 10
  package static let digits: Int = 16

  /// The live commit that `waiting` follows; nil if no commit waits.
  package var base: CommitID?
  /// Both are oldest first.
  package var waiting: [WaitingCommit] = []
  package var outside: [OutsideCommits] = []

  package init() {}

  package static func key(of source: String) -> String { ReservedKeys.source(source) + "progress" }

  /// - Parameter commit: the start of an ID, in lowercase.
  package func waiting(_ commit: String) -> WaitingCommit? {
    waiting.first { $0.facts.commit.text.hasPrefix(commit) }
  }

  /// - Parameter commit: the start of an ID, in lowercase.
  package func outside(_ commit: String) -> OutsideCommits? {
    outside.first { $0.commits.contains { $0.hasPrefix(commit.prefix(Self.digits)) } }
  }

  /// Returns the record without the commits that have gone live since it was written.
  package func following(_ head: CommitID?) -> SourceProgress {
    var record: SourceProgress = self
    if head != base {
      let live: Int? = waiting.lastIndex { $0.facts.commit == head }
      record.waiting = live.map { Array(waiting[($0 + 1)...]) } ?? []
    }
    record.base = record.waiting.isEmpty ? nil : head
    return record
  }

  /// Returns the record without the oldest commits that exceed `byteLimit`.
  package func fitting() throws -> SourceProgress {
    var record: SourceProgress = self
    var excess: Int = try ReservedKeys.encode(record).count - Self.byteLimit
    while excess > 0, !record.outside.isEmpty || !record.waiting.isEmpty {
      excess -=
        record.outside.isEmpty
        ? try ReservedKeys.encode(record.waiting.removeFirst()).count
        : try ReservedKeys.encode(record.outside.removeFirst()).count
    }
    return record
  }
}
