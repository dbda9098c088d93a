import ConfigModel

/// The people who may change the keys below a prefix.
struct Owners: Sendable {
  /// The prefix as written. It covers the key of this name, and all keys inside it.
  var prefix: ConfigPath
  var span: SourceSpan
  var people: Set<MailAddress>
}

/// A mail address, compared by its bytes and without regard to the case of ASCII letters. Other
/// letters count as different, even if they look alike.
struct MailAddress: Hashable, Comparable, Sendable {
  private let bytes: [UInt8]

  init(_ text: String) { bytes = MailAddress.lowercased(text) }

  static func lowercased(_ text: String) -> [UInt8] {
    text.utf8.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
  }

  var text: String { String(decoding: bytes, as: UTF8.self) }
  var isEmpty: Bool { bytes.isEmpty }

  static func < (left: MailAddress, right: MailAddress) -> Bool {
    left.bytes.lexicographicallyPrecedes(right.bytes)
  }
}

/// The owners of a repository, by folder.
struct OwnerTable: Sendable {
  private(set) var byFolder: [ConfigPath: Owners] = [:]

  var isEmpty: Bool { byFolder.isEmpty }
  var count: Int { byFolder.count }

  /// All entries, sorted by folder.
  var entries: [(folder: ConfigPath, owners: Owners)] {
    byFolder.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  subscript(_ folder: ConfigPath) -> Owners? { byFolder[folder] }

  /// Adds the owners of a folder, in the place of those that it may have.
  ///
  /// - Returns: false if the folder had owners already.
  mutating func add(_ owners: Owners) -> Bool {
    byFolder.updateValue(owners, forKey: owners.prefix.folder) == nil
  }

  /// Returns the same entries under other paths.
  func indexed(by path: (ConfigPath) -> ConfigPath) -> OwnerTable {
    OwnerTable(
      byFolder: Dictionary(entries.map { (path($0.folder), $0.owners) }) { first, _ in first })
  }

  /// Returns the entry with the longest prefix that covers a key, or nil if the key has no owners.
  ///
  /// - Complexity: O(*n*) in the segments of the key.
  func owners(of key: ConfigPath) -> Owners? {
    var next: ConfigPath? = key
    while let folder = next {
      if let found = byFolder[folder] { return found }
      next = folder.parent
    }
    return nil
  }
}

/// The check that keys are changed only by their owners.
///
/// The owners are those of the commit before, so that no commit grants itself a right. The first
/// commit of a source is judged by its own owners.
struct OwnerStage {
  /// Limit of the owners, and of the commits, that a hint names. A refusal record would truncate a longer hint.
  private static let namedInHint: Int = 8

  private let settings: Settings
  private let last: CommitHistory.Published?
  private let owners: OwnerTable
  private let attribution: Attribution
  /// True if configsync.yaml and access.yaml are those of the commit before.
  private let keepsRules: Bool
  private(set) var diagnostics: [Diagnostic] = []

  /// - Parameter author: the author or signer of the compiled commit.
  init(
    _ settings: Settings, _ tree: SourceTree, by author: Contributor,
    merging authorship: Authorship,
    after last: CommitHistory.Published?, cache: CompileCache
  ) {
    self.settings = settings
    self.last = last
    owners = last?.settings.owners ?? settings.owners
    attribution = Attribution(of: tree, by: author, after: last, cache: cache)
    attribution.authorship = authorship
    keepsRules =
      last != nil
      && [Settings.fileName, Settings.accessFileName].allSatisfy {
        TreeChange.isSame(last?.tree.file(at: $0), tree.file(at: $0))
      }
  }

  /// Reports the changes of `owners`, `onCall`, `bots` and access.yaml that their authors may not make.
  mutating func checkRules() {
    guard !owners.isEmpty, !keepsRules else { return }
    checkOwners()
    checkGroup(\.onCall, named: "onCall")
    checkGroup(\.bots, named: "bots")
    checkAccess()
    checkDelegation()
  }

  /// Delegating a prefix takes its owners and all owners under it, even if it has no keys yet.
  private mutating func checkDelegation() {
    for text in settings.delegated.all
    where last?.settings.delegated.contains(key: text.utf8) == false {
      let prefix: ConfigPath = ConfigPath(key: text).folder
      let authors: [Contributor] = attribution.contributors(to: Settings.fileName) {
        _, earlier in earlier.delegated.covers(prefix)
      }
      for entry in ([prefix] + owners.entries.map(\.folder).filter { $0.isInside(prefix) })
        .compactMap(owners.owners)
      {
        report(
          authors.filter { !$0.isAmong(entry) }, entry, at: SourceSpan(file: Settings.fileName),
          key: prefix
        ) {
          "'\(text)' is delegated by \($0), who does not own '\(entry.prefix)'"
        }
      }
    }
  }

  /// A group's exemption holds for all keys, so changing the group takes an owner of every outermost prefix.
  private mutating func checkGroup(_ group: KeyPath<Settings, Set<MailAddress>>, named name: String)
  {
    guard let last, last.settings[keyPath: group] != settings[keyPath: group] else { return }
    let authors: [Contributor] = attribution.contributors(to: Settings.fileName) { _, earlier in
      earlier[keyPath: group] == settings[keyPath: group]
    }
    for (prefix, entry) in owners.entries where prefix.parent.flatMap(owners.owners) == nil {
      report(
        authors.filter { !$0.isAmong(entry) }, entry, at: SourceSpan(file: Settings.fileName),
        key: prefix
      ) {
        "'\(name)' is changed by \($0), who does not own '\(entry.prefix)'"
      }
    }
  }

  /// Reports each key that was changed by an author who does not own it, even in a refused commit.
  ///
  /// - Complexity: O(*n*) in keys, and O(*m*) in owners and refused commits for each that changes.
  mutating func check(_ keySpace: KeySpace) {
    guard !owners.isEmpty else { return }
    let diff = KeySpaceDiff(from: last?.keySpace ?? .empty, to: keySpace)
    let uses = diff.changes.compactMap { change in
      change.new.flatMap {
        $0.secret == nil ? nil : (change.key, $0, attribution.contributors(to: change))
      }
    }
    if let last, !uses.isEmpty { checkSecrets(uses, after: last.keySpace) }
    let ruling: Settings = last?.settings ?? settings
    for change in diff.changes
    where !settings.delegated.contains(change.key) && settings.only.contains(change.key) {
      // An entry in another spelling counts if it is more specific.
      let entries: [Owners] = [
        owners.owners(of: change.key),
        ruling.relaxedOwners.owners(of: ruling.identity(of: change.key)),
      ].compactMap(\.self)
      guard
        let entry = entries.max(by: {
          ruling.identity(of: $1.prefix.folder).isInside(ruling.identity(of: $0.prefix.folder))
        })
      else { continue }
      guard diagnostics.count < CompilerLimits.ownerFindings else { return }
      // The line of a deleted key may be gone, too, so only its file is named.
      let place = change.new?.origin ?? SourceSpan(file: change.old?.origin.file ?? "")
      let denied: [Contributor] = attribution.contributors(to: change).filter { !$0.isAmong(entry) }
      report(denied, entry, at: place, key: change.key) {
        "'\(change.key)' is \(change.kind.rawValue) by \($0), who does not own it"
      }
    }
  }

  /// Reports each secret that an author brings to another key without owning any key that has it. Otherwise a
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
        guard let entry = owners.owners(of: keys[0]) else { continue }
        let denied: [Contributor] = change.authors.filter { author in
          keys.allSatisfy { owners.owners(of: $0).map(author.isAmong) == false }
        }
        report(denied, entry, at: item.origin, key: change.key) {
          "the secret in '\(keys[0])' is copied to '\(change.key)' by \($0), who does not own it"
        }
      }
    }
  }

  /// Reports each change of owners by an author who has no right to it. Otherwise an author could
  /// take over a prefix with one commit, and change its keys with the next. The owners of a folder
  /// may be changed by themselves, and by the owners of the folder above.
  private mutating func checkOwners() {
    for (folder, old) in owners.entries where settings.owners[folder]?.people != old.people {
      let above = folder.parent.flatMap { owners.owners(of: $0) }
      let denied: [Contributor] = contributors(toOwnersOf: folder).filter {
        !$0.isAmong(old) && above.map($0.isAmong) != true
      }
      let place: SourceSpan = settings.owners[folder]?.span ?? SourceSpan(file: Settings.fileName)
      report(denied, old, at: place, key: folder) {
        "the owners of '\(old.prefix)' are changed by \($0), who is not one of them"
      }
    }
    for (folder, new) in settings.owners.entries where owners[folder] == nil {
      guard let above = owners.owners(of: folder) else { continue }
      let denied: [Contributor] = contributors(toOwnersOf: folder).filter { !$0.isAmong(above) }
      report(denied, above, at: new.span, key: folder) {
        "'\(new.prefix)' is assigned owners by \($0), who does not own '\(above.prefix)'"
      }
    }
  }

  private func contributors(toOwnersOf folder: ConfigPath) -> [Contributor] {
    attribution.contributors(to: Settings.fileName) { _, earlier in
      earlier.owners[folder]?.people == settings.owners[folder]?.people
    }
  }

  /// Reports each change of access to keys that the author does not own. A change for a folder needs
  /// the owners of all that is in it.
  private mutating func checkAccess() {
    let rights: AccessRights = AccessRights(settings.access)
    // For each refused commit, the identities and prefixes whose access has changed since.
    var changedLater: [Int: Set<[ExactText]>] = [:]
    let entries: [(folder: ConfigPath, owners: Owners)] = owners.entries
    for change in rights.differences(from: AccessRights(last?.settings.access)) {
      let prefix: ExactText = AccessNames.keys(ofSecretless: change.prefix) ?? change.prefix
      let folder = ConfigPath(key: prefix.description).folder
      var concerned = owners.owners(of: folder).map { [$0] } ?? []
      if change.prefix.isFolder {
        concerned += entries.filter { $0.folder.isInside(folder) }.map(\.owners)
      }
      let authors: [Contributor] = attribution.contributors(to: Settings.accessFileName) {
        index, earlier in
        let later: Set<[ExactText]> =
          changedLater[index]
          ?? Set(
            rights.differences(from: AccessRights(earlier.access)).map { [$0.identity, $0.prefix] })
        changedLater[index] = later
        return !later.contains([change.identity, change.prefix])
      }
      guard
        let entry = concerned.first(where: { entry in !authors.allSatisfy { $0.isAmong(entry) } })
      else { continue }
      let place: SourceSpan =
        settings.accessPlaces.prefixes[prefix] ?? SourceSpan(file: Settings.accessFileName)
      report(authors.filter { !$0.isAmong(entry) }, entry, at: place, key: entry.prefix.folder) {
        "the access change '\(change.text)' is made by \($0), who does not own '\(entry.prefix)'"
      }
    }
  }

  /// Reports an error unless `denied` is empty.
  ///
  /// - Parameter message: returns the message for the name of the first contributor.
  private mutating func report(
    _ denied: [Contributor], _ entry: Owners, at place: SourceSpan, key: ConfigPath,
    _ message: (String) -> String
  ) {
    guard let author = denied.first, diagnostics.count < CompilerLimits.ownerFindings else {
      return
    }
    let names: [String] = entry.people.sorted().map(\.text)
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
    diagnostics.append(
      Diagnostic(
        .ownerDenied, at: place, key: key, message(author.name(outside: entry)), hint: hint))
  }
}
