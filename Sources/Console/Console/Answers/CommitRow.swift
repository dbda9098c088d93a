import GitSource
import RecordModel
import Records

/// A commit, or another change of the store, in an answer.
struct CommitRow: Encodable, Sendable {
  enum Result: String, Encodable {
    case applied, refused, waiting, restored, hand
    /// An operator's decision, such as a suspension. Only the export lists these.
    case decision
    /// A revision of a source whose records the user may not read.
    case unknown
  }

  static let subjectBytes = 240

  var result: Result
  var subject: String
  /// The name of a refusal that is no failed validation, as the CLI has it; otherwise nil.
  var stateText: String?
  /// The revision of the change, or of the record of a refusal; nil for a commit that waits.
  var revision: Int64?
  var commit: CommitID?
  var source: String?
  var author: String?
  /// The time at which the store applied or refused it; for a commit that waits, its commit time.
  var time: String?
  /// The times that Git has recorded.
  var authored: String?
  var committed: String?
  var body: String?
  var email: String?
  var mergedBy: String?
  var pullRequest: String?
  /// The accounts that approved the pull request; empty if nobody did, and nil if that is unknown.
  var approvers: [String]?
  /// The reason for a write that is no commit's change, such as "drift correction".
  var cause: String?
  /// The information that the records lack, or the interval of a manual write.
  var note: String?
  /// On a commit's page: the other commits that it made live, and its changes of permissions.
  var includes: [CommitRow]?
  var access: [String]?
  var decisions: [RolloutEvent]?
  var counts: ChangeCounts?
  /// In a list: the first changed keys with their values, and the number of the others if it is known.
  var values: [Viewer.ChangeRow]?
  var moreKeys: Int?
  var folder: String?
  var revertedBy: CommitID?
  /// The way in which an applied commit came through its rollout, for people; nil if it was not staged.
  var rollout: String?
  var findings: [RefusalRecord.Finding]?
  var findingCount: Int?
  /// The commit's page at the forge, and the address that the path of one of its files completes.
  var forge: String?
  var files: String?

  mutating func name(by facts: CommitFacts) {
    (commit, subject) = (facts.commit, oneLine(facts.title, bytes: CommitRow.subjectBytes))
    (author, time) = (
      oneLine(facts.changeAuthor.name, bytes: CommitRow.subjectBytes), time ?? facts.committer.time
    )
    email = oneLine(facts.changeAuthor.email, bytes: CommitRow.subjectBytes)
    authored = facts.author.time
    committed = facts.committer.time
  }

  /// Names the people behind a change.
  mutating func credit(_ origin: ChangeOrigin) {
    let contribution: Contribution? = origin.contribution
    author = contribution.map { oneLine($0.facts.changeAuthor.name, bytes: CommitRow.subjectBytes) }
    email = contribution.map { oneLine($0.facts.changeAuthor.email, bytes: CommitRow.subjectBytes) }
    mergedBy = (origin.review?.merger ?? contribution?.merge.by?.name).map {
      oneLine($0, bytes: CommitRow.subjectBytes)
    }
    pullRequest = origin.pullRequest
    approvers = origin.review?.approvers
  }

  /// Turns the row of a revision into that of one of its values.
  mutating func narrow(to origin: ChangeOrigin) {
    if let facts: CommitFacts = origin.contribution?.facts { name(by: facts) }
    credit(origin)
    cause = origin.kind == .commit ? nil : origin.kind.label
    note = origin.gap
  }

  mutating func count(_ changes: [KeyChange]) {
    counts = ChangeCounts(changes)
    if let first = changes.first, let last = changes.last {
      folder = commonFolder(first.key, last.key).text
    }
  }

  mutating func link(to pages: ForgePages?) {
    guard let commit else { return }
    (forge, files) = (pages?.page(of: commit), pages?.files(of: commit))
  }
}

extension CommitRow {
  /// Creates the row of an entry, with nothing about keys.
  init(_ entry: AuditEntry) {
    self.init(result: .applied, subject: "", revision: entry.revision, source: entry.source)
    switch entry.event {
    case .applied(let record):
      time = entry.time
      rollout = record.rollout.map(CommitRow.text)
    case .refused(let record):
      (result, time) = (.refused, record.refusedAt)
      stateText = record.rejectionText
    case .restored(let record):
      (result, time, author) = (.restored, record.time, "The reconciler")
      subject =
        record.isRefresh == true
        ? "Refreshed secrets" : "Corrected drift to match \(record.commit.short)"
      if let emergency: EmergencyRecord = record.emergency {
        author = oneLine(emergency.by, bytes: CommitRow.subjectBytes)
        subject = oneLine(
          "Emergency rollback:  \(emergency.reason)",
          bytes: CommitRow.subjectBytes)
      }
    }
    if let facts = entry.facts { name(by: facts) }
    guard entry.applied != nil else { return }
    let origin = ChangeOrigin(of: entry)
    credit(origin)
    let record: CommitRecord? = entry.applied
    note =
      record?.reviewOverride?.reviewNote ?? record?.scopeNote ?? origin.gap ?? record?.rollbackNote
      ?? record?.gapNote
      ?? record?.sharingNote
  }

  /// Adds the message's body, the included commits and the changes of permissions.
  mutating func addDetails(of entry: AuditEntry) throws {
    body = entry.facts?.body
    access = (entry.applied?.access ?? entry.correction?.access)?.map { oneLine($0.text) }
    includes = try entry.applied?.contributions.filter { $0.facts != entry.facts }.map {
      contribution in
      var row = CommitRow(result: .applied, subject: "", body: contribution.facts.body)
      row.name(by: contribution.facts)
      var origin = ChangeOrigin(of: entry)
      origin.contribution = contribution
      row.credit(origin)
      return row
    }.fitting()
  }

  init(waiting facts: CommitFacts, in source: String) {
    self.init(result: .waiting, subject: "", source: source)
    name(by: facts)
  }

  private static func text(of outcome: RolloutOutcome) -> String {
    let text: String =
      switch outcome.result {
      case .passed: "Rollout passed" + (outcome.by.map { ", approved by \($0)" } ?? "")
      case .skipped: "Rollout skipped" + (outcome.by.map { " by \($0)" } ?? "")
      case .reverted: "Applied without a rollout, since it restores an earlier state"
      }
    // The reader may lack the permission for the folders that these gaps concern.
    let untested = UntestedParts(of: outcome)
    let gaps: [String] = [
      (untested.withoutCanary != nil, "a service or program had no canary"),
      (!untested.unstarted.isEmpty, "a program never started on the candidate"),
      (!untested.unchecked.isEmpty, "a service had no check"),
    ].filter(\.0).map(\.1)
    return oneLine(
      text + (outcome.reason.map { ": \($0)" } ?? "")
        + (gaps.isEmpty ? "" : " (\(gaps.joined(separator: "; ")))"))
  }
}

extension CommitRecord {
  /// Names the earlier commits that went live in the same revision, whose keys the row lists too.
  fileprivate var sharingNote: String? {
    validCommits.isEmpty
      ? nil
      : oneLine(
        "goes live with " + shortList(of: validCommits.map { "“\($0.title)”" }),
        bytes: CommitRow.subjectBytes)
  }
}

extension RefusalRecord {
  fileprivate var rejectionText: String? {
    guard let first: Finding = findings.first, first.code == DiagnosticCode.commitRejected.rawValue
    else { return nil }
    return first.message.hasPrefix(RejectionRecord.monitor + " ") ? "rollout failed" : "rejected"
  }

  /// Returns the first findings that fit a size.
  func shown(bytes: Int) throws -> [Finding] {
    try findings.map { finding in
      var finding = finding
      finding.message = oneLine(finding.message)
      return finding
    }.fitting(bytes)
  }
}
