import ConfigModel
import Records

/// A commit in the output of `log`, `history`, `blame` and `show`.
struct PrintedCommit: Encodable {
  var revision: Int64
  var source: String?
  var commit: String?
  var author: String?
  var email: String?
  /// The author's time, with the author's time zone.
  var time: String?
  /// The author's time in UTC.
  var authoredAt: String?
  /// The time at which the store got the commit, in UTC; nil if its record does not say.
  var appliedAt: String?
  var subject: String?
  /// The user who has made the change, if no commit did and the cluster knows.
  var user: String?
  /// The way in which a staged commit went live; nil for other commits.
  var rollout: RolloutOutcome?

  init(revision: Int64, _ applied: AppliedCommit?, by user: String? = nil) {
    if applied == nil { self.user = user }
    self.revision = revision
    source = applied?.source
    commit = applied?.record.facts.commit.text
    author = applied?.record.facts.author.name
    email = applied?.record.facts.author.email
    time = applied?.record.facts.author.time
    authoredAt = time.map(utc)
    appliedAt = applied?.record.appliedAt.map(utc)
    subject = applied?.record.facts.subject
    rollout = applied?.record.rollout
  }

  /// Commit, author and time for a table. A change that no commit made is "by hand".
  var cells: [String] {
    [
      commit.map { String($0.prefix(9)) } ?? "-",
      printableLine(author ?? user.map { "manual write, \($0)" } ?? "manual write"),
      appliedAt ?? authoredAt ?? "-",
    ]
  }
}
