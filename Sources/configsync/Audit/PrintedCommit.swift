import RecordModel
import Records

/// A change in the output of `log`, `history`, `blame` and `show`.
struct PrintedCommit: Encodable {
  struct Editor: Encodable {
    let commit: String
    let author: String
    let email: String
  }

  static let headers: [String] = ["REVISION", "COMMIT", "AUTHOR", "TIME"]

  var revision: Int64
  var kind: ChangeOrigin.Kind
  var source: String?
  /// For a key, the commit that wrote its value. For a revision, the commit that was applied.
  var commit: String?
  /// The commit of the revision, such as a merge commit; nil if it is `commit`.
  var appliedCommit: String?
  var author: String?
  var email: String?
  /// The author's time, with the author's time zone.
  var time: String?
  /// The author's time in UTC.
  var authoredAt: String?
  /// The time of the revision in UTC; nil if its record does not say.
  var appliedAt: String?
  /// The interval in which a manual write happened.
  var written: TimeBounds?
  var subject: String?
  /// The title of the pull request, if it is not the subject.
  var title: String?
  var body: String?
  var mergedBy: String?
  var mergerEmail: String?
  var pullRequest: String?
  /// The accounts that approved the pull request; empty if nobody did, and nil if that is unknown.
  var approvers: [String]?
  /// The account that merged it.
  var mergerAccount: String?
  /// The user behind a manual write or an emergency restore, and the reason for the restore.
  var user: String?
  var reason: String?
  var decision: DecisionRecord.Action?
  /// For a decision or an emergency rollback: true if the cluster has authenticated `user`.
  var verified: Bool?
  /// The information that the records lack.
  var note: String?
  /// The way in which a staged commit went live; nil for other commits.
  var rollout: RolloutOutcome?
  /// The other commits whose changes the revision made live; nil if there are none.
  var includes: [PrintedCommit]?
  /// For a key: the other commits of the revision that edited a part of its value; nil if there are none.
  var otherEditors: [Editor]?
  /// For a rollback: the revisions that it undid, and a description for people.
  var undoes: [Int64]?
  var rollback: String?
  /// For the first revision after a restore: a description of the lost period.
  var gap: String?
  /// For a revision that applied the live files after `source set`: a description for people.
  var scopeChange: String?
  /// For a revision during a freeze: the user who applied it, and their reason.
  var freezeOverride: CommitRecord.Override?
  /// The same for a revision without the reviews that `owners` requires.
  var reviewOverride: CommitRecord.Override?

  /// Describes the value of one key.
  init(revision: Int64, origin: ChangeOrigin) {
    let facts: CommitFacts? = origin.contribution?.facts
    let applied: CommitID? = origin.entry?.applied?.facts.commit
    self.revision = revision
    kind = origin.kind
    source = origin.entry?.source
    commit = (facts?.commit ?? origin.entry?.writtenCommit)?.text
    appliedCommit = applied?.text == commit ? nil : applied?.text
    author = facts?.changeAuthor.name
    email = facts?.changeAuthor.email
    time = facts?.author.time
    authoredAt = time.map(utc)
    appliedAt = origin.entry?.time.map(utc)
    subject = facts?.subject
    body = facts?.body
    mergedBy = origin.contribution?.merge.by?.name
    mergerEmail = origin.contribution?.merge.by?.email
    pullRequest = origin.pullRequest
    approvers = origin.review?.approvers
    mergerAccount = origin.review?.merger
    reviewOverride = origin.entry?.applied?.reviewOverride
    user = origin.entry?.correction?.emergency?.by
    reason = origin.entry?.correction?.emergency?.reason
    note = origin.gap
    if !origin.otherEditors.isEmpty {
      otherEditors = origin.otherEditors.map {
        Editor(commit: $0.commit.text, author: $0.changeAuthor.name, email: $0.changeAuthor.email)
      }
    }
    verified = origin.entry?.correction?.emergency?.isVerified
    rollback = origin.entry?.applied?.rollbackNote
    scopeChange = origin.entry?.applied?.scopeNote
    freezeOverride = origin.entry?.applied?.freezeOverride
    gap = origin.entry?.applied.flatMap {
      $0.mainContribution.facts == origin.contribution?.facts ? $0.gapNote : nil
    }
    undoes = (origin.entry?.applied?.undoes ?? origin.entry?.correction?.emergency?.undoes).flatMap
    { $0.isEmpty ? nil : $0 }
    rollout = origin.entry?.applied?.rollout
  }

  /// Describes a whole revision.
  init(_ entry: AuditEntry) {
    var origin = ChangeOrigin(of: entry)
    self.init(revision: entry.revision, origin: origin)
    guard let record: CommitRecord = entry.applied else { return }
    commit = record.facts.commit.text
    appliedCommit = nil
    subject = record.facts.subject
    title = record.facts.title == subject ? nil : record.facts.title
    body = record.facts.body
    let others: [PrintedCommit] = record.contributions.filter { $0.facts != record.facts }.map {
      origin.contribution = $0
      return PrintedCommit(revision: entry.revision, origin: origin)
    }
    includes = others.isEmpty ? nil : others
  }

  /// Describes a revision that changed no key.
  init(revision: Int64, decision made: Decision?) {
    self.init(revision: revision, origin: ChangeOrigin(of: nil))
    kind = made == nil ? .bookkeeping : .decision
    source = made?.source
    commit = made?.record.commit?.text
    appliedAt = made.map { utc($0.record.time) }
    decision = made?.record.action
    user = made?.record.by
    reason = made?.record.reason
    verified = made?.isVerified
  }

  /// The cells below `headers`.
  var cells: [String] {
    let process: String =
      kind == .commit
      ? "unknown" : (decision?.rawValue ?? kind.label) + (user.map { ", \($0)" } ?? "")
    return [
      String(revision), commit.map { String($0.prefix(9)) } ?? "-",
      printableLine(author ?? process),
      appliedAt ?? authoredAt ?? "-",
    ]
  }

  /// The subject, and everything else that `cells` leaves out except the body, on one line.
  var summary: String {
    let cause: String? =
      author == nil || kind == .commit ? nil : kind.label + (user.map { " by \($0)" } ?? "")
    let request: String? = pullRequest.flatMap {
      (title ?? subject)?.contains($0) == true ? nil : $0
    }
    let editors: String? = otherEditors?.map { "\($0.author) in \($0.commit.prefix(9))" }.joined(
      separator: " and ")
    // The note about a rollback mentions the freeze.
    let override: String? =
      rollback == nil
      ? freezeOverride.map { "applied during a freeze by \($0.by): \($0.reason)" } : nil
    let remarks: [String] = [
      request, approval, (mergerAccount ?? mergedBy).map { "merged by \($0)" },
      editors.map { "also edited by \($0)" }, rollback, scopeChange, override,
      reviewOverride?.reviewNote, gap, note,
      verified == false ? "unverified name" : nil,
    ]
    .compactMap(\.self)
    let parts: [String?] = [
      cause.map { "[\($0)\(reason.map { ": \($0)" } ?? "")]" } ?? reason, written?.text,
      title ?? subject,
      remarks.isEmpty ? nil : "(\(remarks.joined(separator: ", ")))",
    ]
    return printableLine(parts.compactMap(\.self).joined(separator: " "))
  }

  /// Nil if the approvers are unknown, or if there was no pull request to approve.
  private var approval: String? {
    guard let approvers, pullRequest != nil else { return nil }
    return "approved by " + (approvers.isEmpty ? "nobody" : approvers.joined(separator: " and "))
  }

  /// The lines of the message's body, indented.
  var bodyLines: [String] {
    (body ?? "").split(whereSeparator: \.isNewline).drop { String($0) == title }.map {
      "    | " + printableLine(String($0))
    }
  }

  /// Returns the lines about the first commits of `includes`.
  func includedLines(limit: Int = .max) -> [String] {
    let all: [PrintedCommit] = includes ?? []
    return all.prefix(limit).flatMap {
      ["    includes \($0.cells[1])  \($0.cells[2])  \($0.summary)"] + $0.bodyLines
    }
      + (all.count > limit ? ["    includes \(counted(all.count - limit, "more commit"))"] : [])
  }
}
