package import RecordModel

/// The person or process behind a revision, or behind the value that it gave one key.
package struct ChangeOrigin: Sendable {
  package enum Kind: String, Sendable, Encodable {
    case commit, correction, refresh, emergency, manual
    /// A commit's revision wrote the key although Git had not changed it.
    case rewrite
    /// Revisions that changed no key.
    case refusal, decision, bookkeeping

    /// The name for people.
    package var label: String {
      switch self {
      case .commit: "commit"
      case .correction: "drift correction"
      case .refresh: "secret refresh"
      case .emergency: "emergency rollback"
      case .manual: "manual write"
      case .refusal: "refused commit"
      case .decision: "operator's decision"
      case .bookkeeping: "internal record"
      case .rewrite: "drift correction or secret refresh"
      }
    }
  }

  package let kind: Kind
  /// The entry of the revision; nil for a manual write.
  package let entry: AuditEntry?
  /// The commit that wrote the value; nil if there is none, or if it is unknown.
  package var contribution: Contribution?
  /// The other commits of the revision that edited a part of the value.
  package var otherEditors: [CommitFacts] = []
  /// The information that the records lack, for people.
  package var gap: String?

  /// The Git provider's record of the contribution; nil if that is unknown.
  package var review: ReviewRecord? {
    contribution.flatMap { entry?.applied?.review(of: $0.facts.commit) }
  }

  /// The pull request by the Git provider's record, or else by the commit's message.
  package var pullRequest: String? {
    if let review { review.pullRequest } else { contribution?.merge.pullRequest }
  }

  /// Creates the origin of a whole revision.
  package init(of entry: AuditEntry?) {
    self.entry = entry
    switch entry?.event {
    case .applied(let record):
      kind = .commit
      contribution = record.mainContribution
      gap = record.gap
    case .restored(let record):
      kind =
        record.emergency != nil ? .emergency : record.isRefresh == true ? .refresh : .correction
    case .refused(let record):
      kind = .refusal
      contribution = Contribution(record.facts)
    case nil: kind = .manual
    }
  }

  init(rewriteAt entry: AuditEntry) {
    self.entry = entry
    kind = .rewrite
  }
}

/// A commit that changed keys, and its way to the followed branch.
package struct Contribution: Hashable, Sendable {
  package let facts: CommitFacts
  package let merge: MergeRecord

  init(_ facts: CommitFacts, merge: MergeRecord? = nil) {
    self.facts = facts
    self.merge = merge ?? MergeRecord(of: facts)
  }
}

extension CommitRecord {
  /// The commits whose changes this one made live. A merge commit counts only if it merged none.
  package var contributions: [Contribution] {
    let credited: [Contribution] = (credits ?? []).map { Contribution($0.facts, merge: $0.merge) }
    let included: [IncludedCommit] = (includes ?? []).filter {
      $0.fate == nil || $0.keys?.isEmpty == false
    }
    let others: [Contribution] = (credited + included.map { Contribution($0.facts) })
      .filter { $0.facts.commit != facts.commit }.uniqued(by: \.facts.commit)
    // Credits without a merge are those of refused commits that came before.
    let merged = Set((credits ?? []).filter { $0.merge != nil }.map(\.facts.commit))
    guard facts.parents.count > 1, !merged.isEmpty else { return [Contribution(facts)] + others }
    return others.filter { merged.contains($0.facts.commit) }
      + others.filter { !merged.contains($0.facts.commit) }
  }

  /// The contribution whose author stands for the whole revision.
  package var mainContribution: Contribution {
    // Earlier releases recorded no `mergedAuthor`.
    contributions.first {
      facts.mergedAuthor == nil || $0.facts.changeAuthor.email == facts.changeAuthor.email
    } ?? Contribution(facts)
  }

  /// Returns nil if the Git provider wasn't asked about a commit, or didn't answer.
  package func review(of commit: CommitID) -> ReviewRecord? {
    reviews?.first { $0.commits.contains(commit) }
  }

  /// The description of lost records before this one, for people.
  package var gapNote: String? {
    gapEnd.map { "follows a restore: records from the previous revision until \($0) may be lost" }
  }

  /// The label of a revision that applied the live files with a new scope; nil for any other.
  package var scopeNote: String? {
    changesScope == true ? "applied again after 'source set \(scope.flags)'" : nil
  }

  /// The revisions that this one rolled back and the safeguards that it passed, for people.
  package var rollbackNote: String? {
    guard let undoes, !undoes.isEmpty else {
      guard let files, changesScope != true else { return nil }
      if !files.isAhead { return "applied again by 'resume --force'" }
      if baseRevision != nil {
        return "takes a rollback back ahead of waiting commits"
          + (freezeOverride == nil ? "" : " during a freeze")
      }
      return "restored with "
        + (files == files.committed ? "the reverts that had gone first" : "an emergency rollback")
    }
    let revisions: String = undoes.map(String.init).joined(separator: ", ")
    return "rolls back revision\(undoes.count > 1 ? "s" : "") \(revisions)"
      + (files == nil ? "" : " ahead of waiting commits")
      + (freezeOverride == nil ? "" : " during a freeze")
  }

  /// The information that a record of an earlier release lacks; nil if it is complete.
  var gap: String? {
    guard provenance == nil else { return nil }
    if facts.parents.count > 1 { return "an earlier release recorded only the merger" }
    if credits != nil { return "an earlier release recorded authors by file, not by key" }
    let isFirstSync: Bool = !facts.parents.isEmpty && changes?.added ?? counts.puts == counts.keys
    return isFirstSync ? "an earlier release recorded only the last commit of the first sync" : nil
  }
}

extension AuditEntry {
  /// Returns true if the name or address of an author, co-author, merger or operator contains a
  /// string, in any letter case.
  package func involves(_ person: String) -> Bool {
    var names: [String] = correction?.emergency.map { [$0.by] } ?? []
    for contribution in (applied?.contributions ?? []) + (facts.map { [Contribution($0)] } ?? []) {
      names += [contribution.facts.changeAuthor, contribution.merge.by].compactMap(\.self).map {
        "\($0.name) <\($0.email)>"
      }
      names += (contribution.facts.body ?? "").lowercased().split(whereSeparator: \.isNewline)
        .filter { $0.hasPrefix("co-authored-by:") }.map { String($0.drop { $0 != ":" }) }
    }
    names += applied?.reviews?.compactMap(\.merger) ?? []
    return names.contains { $0.lowercased().contains(person.lowercased()) }
  }
}

extension CommitRecord.Override {
  /// The label of a revision that an operator has applied without its reviews.
  package var reviewNote: String { "applied without review by \(by): \(reason)" }
}
