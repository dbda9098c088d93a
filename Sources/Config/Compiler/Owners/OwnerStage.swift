import ConfigModel

/// The check that keys are changed only by their owners, or with their review.
///
/// The owners are those of the commit before, so that no commit grants itself a right. The first
/// commit of a source is judged by its own addresses, and needs no review.
struct OwnerStage {
  private struct NeedKey: Hashable {
    let rule: Rule
    let parts: [RulePart]
    /// An index into `reviewerLists`.
    let reviewers: Int
    let commit: CommitID?
  }

  /// Limit of the owners, and of the commits, that a hint names. A refusal record would truncate a longer hint.
  private static let namedInHint: Int = 8

  let settings: Settings
  let last: CommitHistory.Published?
  let owners: OwnerTable
  let attribution: Attribution
  /// True if configsync.yaml and access.yaml are those of the commit before.
  let keepsRules: Bool
  let keys: KeySpace
  /// Nil if the rules need no owner.
  var ruleChanges: RuleChanges?
  private(set) var denials: [Objection] = []
  private var needs: [(key: NeedKey, need: ReviewNeed)] = []
  private var needIndices: [NeedKey: Int] = [:]
  private var denialCounts: [Rule: Int] = [:]
  /// The distinct lists of accounts that changes need, sorted. A long list is thus not compared for each change.
  private var reviewerLists: [[Account]] = []
  private var listsByAccounts: [Set<Account>: Int] = [:]
  private var listsByPrefixes: [[ConfigPath]: Int] = [:]
  /// The sorted addresses of the entries that have denied a change.
  private var addresses: [ConfigPath: [String]] = [:]

  /// - Parameter author: the author or signer of the compiled commit.
  init(
    _ settings: Settings, _ tree: SourceTree, keys: KeySpace, by author: Contributor,
    after last: CommitHistory.Published?, cache: CompileCache
  ) {
    self.keys = keys
    self.settings = settings
    self.last = last
    owners = last?.settings.owners ?? settings.owners
    attribution = Attribution(of: tree, by: author, after: last, cache: cache)
    keepsRules =
      last != nil
      && [Settings.fileName, Settings.accessFileName].allSatisfy {
        TreeChange.isSame(last?.tree.file(at: $0), tree.file(at: $0))
      }
  }

  /// - Parameter authorship: the authors of the merged commits, as far as they are known.
  func objections(given authorship: Authorship) -> [Objection] {
    guard !owners.isEmpty else { return [] }
    var stage = self
    attribution.authorship = authorship
    stage.checkRules()
    stage.checkRuleChanges()
    stage.check(keys)
    return stage.denials
      + stage.needs.map { Objection($0.key.rule, needing: $0.need, about: $0.key.parts) }
  }

  /// Each rule has a limit of its own, so that the errors of an excused one can't crowd out the others.
  private func mayDeny(under rule: Rule) -> Bool {
    // Those of `restorableRule` are excused one by one.
    rule == .restorableRule || denialCounts[rule, default: 0] < CompilerLimits.ownerFindings
  }

  /// Checks the authors of each changed key, even those of refused commits.
  ///
  /// - Complexity: O(*n*) in keys, and O(*m*) in owners and refused commits for each that changes.
  private mutating func check(_ keySpace: KeySpace) {
    let diff = KeySpaceDiff(from: last?.keySpace ?? .empty, to: keySpace)
    let uses = diff.changes.compactMap { change in
      change.new.flatMap {
        $0.secret == nil ? nil : (change.key, $0, attribution.contributors(to: change))
      }
    }
    if let last, !uses.isEmpty { checkSecrets(uses, after: last.keySpace) }
    for change in diff.changes
    where !settings.delegated.contains(change.key) && settings.only.contains(change.key) {
      guard !isOpen(change.key), let entry = entry(governing: change.key) else { continue }
      guard mayDeny(under: .keyOwner) else { return }
      // The line of a deleted key may be gone, too, so only its file is named.
      let place = change.new?.origin ?? SourceSpan(file: change.old?.origin.file ?? "")
      require(
        [entry], of: attribution.contributors(to: change), for: .key(change.key), under: .keyOwner,
        at: place,
        key: change.key
      ) {
        "'\(change.key)' is \(change.kind.rawValue) by \($0), who does not own it"
      }
    }
  }

  /// Returns the nearest entry that has owners.
  func entry(governing key: ConfigPath) -> Owners? {
    nearestEntry(to: key) { $0.owners(of: $1) }
  }

  /// Returns true if an empty list lets anyone change the value of a key.
  func isOpen(_ key: ConfigPath) -> Bool {
    nearestEntry(to: key) { $0.matches($1).first }?.isOpen == true
  }

  /// An entry in another spelling counts if it is more specific. In a tie, an open entry yields.
  private func nearestEntry(to key: ConfigPath, _ find: (OwnerTable, ConfigPath) -> Owners?)
    -> Owners?
  {
    let ruling = last?.settings ?? settings
    let found = [find(owners, key), find(ruling.relaxedOwners, ruling.identity(of: key))]
      .compactMap(\.self)
    return (found.filter { !$0.isOpen } + found.filter(\.isOpen)).min {
      OwnerTable.precedes(
        ruling.identity(of: $0.prefix.folder), ruling.identity(of: $1.prefix.folder))
    }
  }

  /// Requires an owner of a key that has a secret for bringing it to another key. Otherwise a
  /// reference or a layer would copy it to where the author can read it.
  private mutating func checkSecrets(
    _ changes: [(key: ConfigPath, item: KeySpace.Item, authors: [Contributor])],
    after before: KeySpace
  ) {
    var holders: [String: [String: (secret: Secret, keys: [ConfigPath])]] = [:]
    for (key, item) in before.items {
      for (secret, _) in item.secret?.value.secrets ?? [] {
        holders[secret.family, default: [:]][secret.written, default: (secret, [])].keys.append(key)
      }
    }
    for change in changes {
      let item = change.item
      let originals = (item.secret?.value.secrets ?? []).flatMap { secret, _ -> [[ConfigPath]] in
        let family = holders[secret.family] ?? [:]
        return family[secret.written].map { [$0.keys] }
          ?? family.values.filter { secret.mayBe($0.secret) }.map(\.keys)
      }
      for keys in originals.sorted(by: { $0.lexicographicallyPrecedes($1) })
      where !keys.contains(change.key) {
        let entries: [Owners] = keys.compactMap(owners.owners)
        // Anyone may copy a secret that no entry with owners covers. An open one grants no access to it.
        guard entries.count == keys.count else { continue }
        require(
          entries, of: change.authors, for: .key(change.key), under: .keyOwner, at: item.origin,
          key: change.key
        ) {
          "the secret in '\(keys[0])' is copied to '\(change.key)' by \($0), who does not own it"
        }
      }
    }
  }

  /// Requires that one of some entries stands behind each author of a change.
  ///
  /// An author who is among the addresses needs nothing more. Any other needs a review if an entry
  /// has accounts, and is denied if none has.
  ///
  /// - Parameters:
  ///   - entries: not empty. An error names the first.
  ///   - message: returns the error for the name of the first contributor.
  mutating func require(
    _ entries: [Owners], of authors: [Contributor], for subject: ReviewNeed.Subject,
    under rule: Rule, about parts: [RulePart] = [],
    at place: SourceSpan, key: ConfigPath, _ message: (String) -> String
  ) {
    func isOutside(_ author: Contributor) -> Bool { !entries.contains { author.isAmong($0) } }
    guard entries.contains(where: { !$0.accounts.isEmpty }) else {
      return deny(
        authors.filter(isOutside), entries[0], under: rule, about: parts, at: place, key: key,
        message)
    }
    guard let last, authors.contains(where: isOutside) else { return }
    let editors: [Contributor] =
      switch subject {
      case .key(let key): attribution.editors(of: key, in: place.file, since: last.keySpace[key])
      case .file(let name): attribution.editors(of: name)
      }
    let reviewers = reviewerList(of: entries)
    for author in editors + authors where isOutside(author) {
      let id = NeedKey(rule: rule, parts: parts, reviewers: reviewers, commit: author.commit)
      let index: Int = needIndices[id] ?? needs.count
      if index == needs.count {
        needIndices[id] = index
        needs.append(
          (
            id,
            ReviewNeed(
              owners: reviewerLists[reviewers], commit: author.commit, approval: author.approval,
              span: place
            )
          ))
      }
      if needs[index].need.subjects.last != subject { needs[index].need.subjects.append(subject) }
    }
  }

  /// Returns the index of the accounts of some entries in `reviewerLists`.
  private mutating func reviewerList(of entries: [Owners]) -> Int {
    let prefixes = entries.map(\.prefix)
    if let known = listsByPrefixes[prefixes] { return known }
    let accounts = Set(entries.flatMap(\.accounts))
    let index = listsByAccounts[accounts] ?? reviewerLists.count
    if index == reviewerLists.count {
      listsByAccounts[accounts] = index
      reviewerLists.append(accounts.sorted())
    }
    listsByPrefixes[prefixes] = index
    return index
  }

  /// Refuses a change of `owners` that would take too long to check.
  mutating func denyForCost() {
    denials.append(
      Objection(
        .ownership,
        Diagnostic(
          .configInvalid, at: SourceSpan(file: Settings.fileName),
          "the change of 'owners' exceeds the limit of \(CompilerLimits.ownerComparisons) comparisons",
          hint: "change fewer entries in one commit")))
  }

  private mutating func deny(
    _ denied: [Contributor], _ entry: Owners, under rule: Rule, about parts: [RulePart],
    at place: SourceSpan,
    key: ConfigPath,
    _ message: (String) -> String
  ) {
    guard let author = denied.first, mayDeny(under: rule) else { return }
    let names = addresses[entry.prefix] ?? entry.people.sorted().map(\.text)
    addresses[entry.prefix] = names
    var hint: String =
      "only a commit by " + names.prefix(OwnerStage.namedInHint).joined(separator: ", ")
      + (names.count > OwnerStage.namedInHint ? " or another owner" : "") + " may change it"
    var seen: Set<Approval> = []
    let approvals = Array(
      denied.flatMap { $0.approvals(neededFor: entry) }.filter { seen.insert($0).inserted }.prefix(
        OwnerStage.namedInHint))
    if !approvals.isEmpty {
      hint +=
        ". If it is already on the branch, revert it, or have an owner review it and push a commit "
        + "with the trailer '\(Approval.line(for: approvals))'"
    }
    denialCounts[rule, default: 0] += 1
    denials.append(
      Objection(
        rule,
        Diagnostic(
          .ownerDenied, at: place, key: key, message(author.name(outside: entry)), hint: hint),
        about: parts))
  }
}
