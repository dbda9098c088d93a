import ConfigModel

/// The limits for the number of keys that one commit may delete.
struct PruneLimits: Sendable {
  var maximumDeletes: Int?
  /// Percentage of the keys published before, from 0 to 100.
  var maximumPercent: Int?
  var span: SourceSpan
}

/// The check of deletions. It stops a commit that deletes too many keys, or all, unless a trailer
/// of its message allows that. It also stops a commit that deletes a protected key.
///
/// The limits are those of the commit before, so that no commit can raise its own. The first commit
/// has nothing to delete.
struct PruneStage {
  static let trailer: String = Waiver.prune.trailer
  /// Number of deleted keys that a finding shows.
  static let examples = 5

  private let last: CommitHistory.Published
  private let keySpace: KeySpace
  private let settings: Settings
  private let removed: [KeySpaceDiff.Change]

  /// - Complexity: O(*n*) in changed keys.
  init(from last: CommitHistory.Published, to keySpace: KeySpace, under settings: Settings) {
    self.last = last
    self.keySpace = keySpace
    self.settings = settings
    removed = KeySpaceDiff(from: last.keySpace, to: keySpace).changes.filter { $0.kind == .removed }
  }

  /// Returns whether the trailers of a message allow any number of deletions.
  static func isAllowed(by trailers: [CommitFacts.Trailer]) -> Bool { isSet(trailer, in: trailers) }

  /// Returns whether a trailer is `true`. If there are several of this name, the last one counts.
  static func isSet(_ trailer: String, in trailers: [CommitFacts.Trailer]) -> Bool {
    trailers.last { isSame($0.key, trailer) }.map { isSame($0.value, "true") } ?? false
  }

  /// Returns whether two texts are equal but for the case of ASCII letters, as Git compares the
  /// names of trailers.
  private static func isSame(_ left: String, _ right: String) -> Bool {
    MailAddress.lowercased(left) == MailAddress.lowercased(right)
  }

  /// Delegated keys stay in the store, but would lose their protection.
  private var deleted: [KeySpaceDiff.Change] {
    removed.filter { !settings.delegated.contains($0.key) }
  }

  /// - Complexity: O(*p*) in protected patterns for each deleted key.
  var objections: [Objection] {
    guard !removed.isEmpty else { return [] }
    return [limitFinding(deleted).map { Objection(.prune, $0) }].compactMap(\.self)
      + Self.protectedFindings(removed, last.settings.protected).map { Objection(.protect, $0) }
  }

  /// Returns the objection that remains after a waiver, because other authors' refused commits exceed the limits.
  func objection(afterWaiverBy authors: [String]?, cache: CompileCache) -> Objection? {
    var limit = limitFinding(Self.withoutConsent(deleted, after: last, by: authors, cache: cache))
    limit?.hint =
      "another author's refused commit deletes these keys: revert it, or add the trailer '\(Self.trailer): true' to a commit that deletes nothing else"
    return limit.map { Objection(.prune, $0) }
  }

  /// Returns the deletions that a commit only carries for other authors, if its consent is for deletions of its own.
  private static func withoutConsent(
    _ deleted: [KeySpaceDiff.Change], after last: CommitHistory.Published, by authors: [String]?,
    cache: CompileCache
  ) -> [KeySpaceDiff.Change] {
    let own = Set((authors ?? []).map(MailAddress.init))
    for commit in last.carried where own.isDisjoint(with: commit.contributor.addresses) {
      guard let before: KeySpace = compileValues(commit.tree, cache: cache).keySpace else {
        continue
      }
      let carried: [KeySpaceDiff.Change] = deleted.filter { before[$0.key] == nil }
      let latest: KeySpace = compileValues(last.carried[0].tree, cache: cache).keySpace ?? before
      return deleted.contains { latest[$0.key] != nil } ? carried : []
    }
    return []
  }

  private func limitFinding(_ removed: [KeySpaceDiff.Change]) -> Diagnostic? {
    guard !removed.isEmpty else { return nil }
    let hint: String = Waiver.prune.advice
    let related = removed.prefix(Self.examples).compactMap { change in
      change.old.map {
        Diagnostic.Related(SourceSpan(file: $0.origin.file), "'\(change.key)' was defined here")
      }
    }
    if keySpace.count == 0 {
      return Diagnostic(
        .pruneEmpty, at: SourceSpan(file: Settings.fileName),
        "the commit publishes nothing, and deletes all \(last.keySpace.count) keys", hint: hint,
        related: related)
    }
    let unmatchedBefore: [String] = settings.only.unmatchedEntries(in: last.keySpace)
    if let entry: String = settings.only.unmatchedEntries(in: keySpace).first(where: {
      !unmatchedBefore.contains($0)
    }) {
      return Diagnostic(
        .pruneEmpty, at: SourceSpan(file: Settings.fileName),
        "the commit deletes all keys under '\(entry)', which this source publishes", hint: hint,
        related: related)
    }
    guard let limit = last.settings.prune?.exceeded(by: removed.count, of: last.keySpace.count)
    else { return nil }
    return Diagnostic(
      .pruneLimit, at: settings.prune?.span ?? SourceSpan(file: Settings.fileName),
      "the commit deletes \(removed.count) of \(last.keySpace.count) keys, which exceeds \(limit)",
      hint: hint, related: related)
  }

  /// Returns an error for each deleted key that is protected. No trailer allows this: an earlier
  /// commit has to remove the pattern.
  private static func protectedFindings(
    _ removed: [KeySpaceDiff.Change], _ protected: [ProtectedKeys]
  ) -> [Diagnostic] {
    let length = protected.reduce(0) { $0 + $1.pattern.length }
    let bytes = removed.reduce(0) { $0 + $1.key.text.utf8.count }
    guard bytes <= CompilerLimits.patternSteps / max(1, length) else {
      return [
        Diagnostic(
          .limitKeys, at: SourceSpan(file: Settings.fileName),
          "matching the deleted keys against the protected patterns exceeds the limit of "
            + "\(CompilerLimits.patternSteps) steps", hint: "delete them in several commits")
      ]
    }
    var findings: [Diagnostic] = []
    for change in removed {
      guard let entry = protected.first(where: { $0.covers(change.key) }) else {
        continue
      }
      findings.append(
        Diagnostic(
          .pruneProtected, at: SourceSpan(file: change.old?.origin.file ?? ""), key: change.key,
          "'\(change.key)' is deleted, but is protected by '\(entry.pattern.pattern)'",
          hint: "remove the pattern from 'protect' first, in a separate commit"))
      if findings.count == CompilerLimits.protectedFindings { break }
    }
    return findings
  }
}

extension PruneLimits {
  /// Returns the limit that is exceeded, as text for a message, or nil if none is.
  fileprivate func exceeded(by deletes: Int, of keys: Int) -> String? {
    if let maximumDeletes, deletes > maximumDeletes { return "prune.maxDeletes: \(maximumDeletes)" }
    // The product can't overflow, as there are at most some millions of keys.
    if let maximumPercent, deletes * 100 > maximumPercent * keys {
      return "prune.maxDeletePercent: \(maximumPercent)"
    }
    return nil
  }
}
