package import ConfigModel
import Jsonnet

/// The decision whether a change may go live.
///
/// The change is checked once, which gives objections. The caller then gathers evidence for each excuse that is
/// `wanted`, and grants those that hold. `Rule.excuses` decides what they lift, and the rest refuses the change.
///
/// For example, a commit brings back `zip: 01234` and triples `replicas`. That is an objection of `ambiguousText`,
/// and one of `policy`. Both values were live yesterday, so `earlierValues` is granted, and lifts the second. The
/// first needs `rollback` or `allowAmbiguous`, so the commit is refused unless its title has "Revert" or the waiver.
package struct Admission {
  package private(set) var objections: [Objection]
  private let check: ChangeCheck
  private var granted: Set<Excuse>
  private var harmless: [Diagnostic]
  private var authorship: Authorship = .init()
  /// The diagnostics that take the place of settled objections and mistakes; nil if nothing is shown.
  private var settled: [Diagnostic: Diagnostic?] = [:]

  /// Checks a tree, and applies the excuses that need no evidence beyond `history`, such as its waivers.
  ///
  /// - Parameter excuse: one that the caller's situation gives, so that the rules which it lifts are not checked.
  package init(
    of tree: SourceTree, after history: CommitHistory, excusedBy excuse: Excuse? = nil,
    cache: CompileCache
  ) {
    let given = Set([excuse, history.baseline == .empty ? .firstSync : nil].compactMap(\.self))
    check = ChangeCheck(
      of: tree, after: history, skipping: Set(Rule.allCases.filter { $0.isLifted(by: given) }),
      cache: cache)
    granted = given
    harmless = check.harmless
    objections = check.objections
    credit(Authorship())
    waive(history.waivers)
    if history.authors == nil, history.message == nil { warn(aboutWhatNeeds: .pendingMessage) }
  }

  // MARK: - Questions

  package var tree: SourceTree { check.tree }
  package var liveTree: SourceTree? { check.live?.tree }
  package var liveSettings: Settings? { check.live?.settings }

  /// Returns true if an excuse could change the verdict.
  package func wants(_ excuse: Excuse) -> Bool {
    guard check.compilation.unknown == nil else { return false }
    return objections.contains { $0.rule.excuses.contains(excuse) }
      || !check.compilation.deferredChecks.isEmpty && Rule.optionalSchema.excuses.contains(excuse)
  }

  /// The search for the changed keys' values among earlier ones; nil if no key changes.
  package var search: RollbackSearch? { search(in: check.compilation.settings.only) }

  package func search(in only: KeyFilter) -> RollbackSearch? {
    guard let live = check.live, let keys = check.compilation.keySpace else { return nil }
    return RollbackSearch(
      from: check.cache.keys(of: live.keySpace, matching: only), in: live.tree,
      to: check.cache.keys(of: keys, matching: only))
  }

  /// True if the author, or everyone who wrote the merged commits, is on call.
  package var isByOnCall: Bool {
    check.history.author?.merging(authorship.all).isAmong(liveSettings?.onCall ?? []) == true
  }

  package var changedServiceBindings: [AccessDifference] {
    BindingChange.all(from: liveSettings?.access, to: check.compilation.settings.access)
      .filter(\.isOfService).map(\.difference)
  }

  // MARK: - Answers

  /// Lifts the objections that an excuse covers.
  package mutating func grant(_ excuse: Excuse) {
    granted.insert(excuse)
    harmless.removeAll { Rule(brokenBy: $0).excuses.contains(excuse) }
    for var note in lift(by: excuse) where excuse == .earlierValues {
      let objection = note
      note.severity = .note
      note.hint = "allowed, because this commit only restores previously live values"
      settled[objection] = note
    }
  }

  /// Turns the objections that an excuse would lift into warnings, because its evidence is not available yet.
  package mutating func warn(aboutWhatNeeds excuse: Excuse) {
    for objection in lift(by: excuse) {
      var warning = objection
      warning.severity = .warning
      settled[objection] = warning
    }
  }

  /// Grants `rollback`, except for the mistakes that a restored commit added without their waiver.
  ///
  /// - Parameter restored: the admissions of the commits whose values return, if no record shows that they were live.
  package mutating func grantRollback(
    restoring restored: [(commit: CommitID, admission: Admission)]
  ) {
    var kept: [Objection] = []
    var open = objections.filter {
      $0.diagnostic.mistake != nil && $0.diagnostic.code.waiver != nil
    }
    .map(\.diagnostic)
    for (commit, admission) in restored {
      let others = open.added(
        in: tree, since: admission.objections.map(\.diagnostic), in: admission.tree)
      for var mistake in open where !others.contains(mistake) {
        settled.updateValue(nil, forKey: mistake)
        mistake.hint = [
          "\(commit.short) added this without a waiver, so it may never have been live",
          mistake.hint,
        ].compactMap(\.self).joined(separator: "; ")
        kept.append(Objection(Rule(brokenBy: mistake), mistake))
      }
      open = others
    }
    grant(.rollback)
    objections += kept
  }

  /// Grants `restoredRules` for the objections that are only about some parts.
  package mutating func grant(restoring parts: Set<RulePart>) {
    objections.removeAll {
      $0.rule.excuses.contains(.restoredRules) && parts.isSuperset(of: $0.parts)
    }
  }

  /// Checks owners with the authors of the merged commits.
  package mutating func credit(_ authors: Authorship) {
    guard let owners = check.owners else { return }
    authorship = authors
    objections.removeAll { $0.rule.excuses.contains(.mergedAuthors) }
    objections += owners.objections(given: authors).filter { !$0.rule.isLifted(by: granted) }
  }

  /// Lifts what the change's waivers cover, and what those of the refused commits before it do.
  package mutating func waive(_ waivers: Set<Waiver>) {
    let mistakes = objections.map(\.diagnostic).filter { $0.mistake != nil } + harmless
    let waived = Set(mistakes).subtracting(
      WaivedMistakes(in: check, waivers: waivers).remaining(of: mistakes))
    for mistake in waived {
      var note = mistake
      note.severity = .note
      note.hint = (Rule(brokenBy: mistake).waiver(among: waivers) ?? mistake.code.waiver).map {
        "waived by '\($0.tag)'"
      }
      // An intended removal leaves nothing in the files to point at.
      settled.updateValue(Rule(brokenBy: mistake) == .lostValues ? nil : note, forKey: mistake)
    }
    harmless.removeAll(where: waived.contains)
    objections.removeAll { waived.contains($0.diagnostic) }
    granted.formUnion(waivers.map(Excuse.init))
    let wasLimited = objections.contains { $0.rule == .prune }
    objections.removeAll { $0.diagnostic.mistake == nil && $0.rule.waiver(among: waivers) != nil }
    if wasLimited, Rule.prune.waiver(among: waivers) != nil,
      let others = check.deletions?.objection(
        afterWaiverBy: check.history.authors, cache: check.cache)
    {
      objections.append(others)
    }
  }

  /// Removes the objections that an excuse covers, and returns their diagnostics.
  private mutating func lift(by excuse: Excuse) -> [Diagnostic] {
    var lifted = objections.filter { $0.rule.excuses.contains(excuse) }
    objections.removeAll { $0.rule.excuses.contains(excuse) }
    guard lifted.contains(where: { $0.rule == .policy }), let keys = check.compilation.keySpace
    else {
      return lifted.map(\.diagnostic)
    }
    let violated = PolicyStage(
      tree, check.compilation.settings, cache: check.cache, by: JsonnetDeadline()
    )
    .errorsAboutValues(in: keys)
    objections += violated.map { Objection(.policy, $0) }
    // A note would contradict an error about the same key.
    let refused = Set(violated.map(\.key))
    lifted.removeAll { refused.contains($0.diagnostic.key) }
    return lifted.map(\.diagnostic)
  }

  // MARK: - The verdict

  /// The source's keys, or no keys and an error for each objection that remains.
  package var verdict: Compilation {
    var result = check.compilation
    let only = result.settings.only
    let replaced = Set(objections.map(\.diagnostic) + harmless).union(settled.keys)
    result.diagnostics.removeAll {
      $0.mistake != nil && replaced.contains($0)
        || $0.code == .secretInconsistent && granted.contains(.allowPlaintext)
    }
    result.reviewNeeds = ReviewNeed.byCommit(objections.compactMap(\.need))
    result.excuses = check.live == nil ? nil : granted
    let errors = objections.filter { $0.need == nil }.map(\.error)
    let denials = errors.filter { $0.code == .ownerDenied }.prefix(CompilerLimits.ownerFindings)
    let remarks = settled.values.compactMap(\.self).sorted { ($0.key ?? .root) < ($1.key ?? .root) }
    result.add(
      errors.filter { $0.code != .ownerDenied } + denials + harmless + remarks
        + ReviewNeed.notes(about: result.reviewNeeds))
    result.diagnostics = result.diagnostics.withoutQuotedSecrets
    if result.keySpace == nil {
      result.hideUnparsedSecrets(in: tree, after: try? check.history.tree(1))
    } else {
      // Another source's declassification refuses nothing here, but has hidden its value in other diagnostics.
      result.diagnostics.removeAll {
        $0.code == .secretDeclassified && $0.key.map(only.contains) == false
      }
      if result.diagnostics.hasErrors { result.keySpace = nil }
    }
    result.limitMistakes()
    return result.restricted(to: only, cache: check.cache)
  }
}
