import ConfigModel

/// The checks of changes to configsync.yaml and access.yaml.
extension OwnerStage {
  private static let settingsPlace: SourceSpan = .init(file: Settings.fileName)

  /// Checks the changes of `owners`, `onCall`, `bots`, `delegate` and access.yaml.
  mutating func checkRules() {
    guard !keepsRules else { return }
    checkEntries()
    checkGroup(\.onCall, named: "onCall")
    checkGroup(\.bots, named: "bots")
    checkAccess()
    checkDelegation()
  }

  /// Delegating a prefix takes all who could own a key under it, even if it has no keys yet.
  private mutating func checkDelegation() {
    for text in settings.delegated.all
    where last?.settings.delegated.contains(key: text.utf8) == false {
      let prefix = ConfigPath(key: text).folder
      let authors: [Contributor] = attribution.contributors(to: Settings.fileName) {
        _, earlier in earlier.delegated.covers(prefix)
      }
      for entry in owners.governing(prefix) {
        require(
          [entry], of: authors, for: .file(Settings.fileName), under: .ownership,
          at: Self.settingsPlace, key: prefix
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
    for (prefix, entry) in owners.outermost {
      require(
        [entry], of: authors, for: .file(Settings.fileName), under: .ownership,
        at: Self.settingsPlace, key: prefix
      ) {
        "'\(name)' is changed by \($0), who does not own '\(entry.prefix)'"
      }
    }
  }

  /// A single entry is checked whatever it costs, so that every change is possible in steps.
  private mutating func checkEntries() {
    let changed = owners.entries.filter { !$0.owners.hasMembers(of: settings.owners[$0.folder]) }
    let added = settings.owners.entries.filter { owners[$0.folder] == nil }
    var comparisons = 0
    for (folder, _) in changed + added where changed.count + added.count > 1 {
      comparisons += owners.comparisons(for: folder)
      guard comparisons <= CompilerLimits.ownerComparisons else { return denyForCost() }
    }
    for (folder, old) in changed { check(old: old, at: folder) }
    for (folder, new) in added { check(new: new, at: folder) }
  }

  /// An entry may be changed by its own owners, or by all who would own its keys without it.
  /// Otherwise an author could take over a prefix with one commit, and change its keys with the next.
  private mutating func check(old: Owners, at folder: ConfigPath) {
    let authors = contributors(toOwnersOf: folder)
    var seen = Set<ConfigPath?>()
    for part in owners.parts(of: folder) where part == folder || owners.applies(old, to: part) {
      let above = owners.matches(part).drop { $0.prefix != old.prefix }.dropFirst()
      let next = above.first { !$0.isOpen }.flatMap { old.mayBeReplaced(by: $0) ? $0 : nil }
      let entries = [old, next].compactMap(\.self).filter { !$0.isOpen }
      guard let first = entries.first, seen.insert(next?.prefix).inserted else { continue }
      let cause = old.isOpen ? "does not own '\(first.prefix)'" : "is not one of them"
      require(
        entries, of: authors, for: .file(Settings.fileName), under: .ownership,
        at: settings.owners[folder]?.span ?? Self.settingsPlace, key: folder
      ) {
        "the owners of '\(old.prefix)' are changed by \($0), who \(cause)"
      }
    }
  }

  /// A new entry needs all whose keys it could take over.
  private mutating func check(new: Owners, at folder: ConfigPath) {
    let authors = contributors(toOwnersOf: folder)
    let change = new.isOpen ? "is left without owners" : "is assigned owners"
    var seen = Set<ConfigPath>()
    for part in owners.parts(of: folder) where settings.owners.applies(new, to: part) {
      guard let old = owners.owners(of: part), seen.insert(old.prefix).inserted else { continue }
      require(
        [old], of: authors, for: .file(Settings.fileName), under: .ownership, at: new.span,
        key: folder
      ) {
        "'\(new.prefix)' \(change) by \($0), who does not own '\(old.prefix)'"
      }
    }
  }

  private func contributors(toOwnersOf folder: ConfigPath) -> [Contributor] {
    attribution.contributors(to: Settings.fileName) { _, earlier in
      earlier.owners[folder]?.hasMembers(of: settings.owners[folder])
        ?? (settings.owners[folder] == nil)
    }
  }

  /// A change of access needs the owners of all keys that it covers.
  private mutating func checkAccess() {
    let rights = AccessRights(settings.access)
    // For each refused commit, the identities and prefixes whose access has changed since.
    var changedLater: [Int: Set<[ExactText]>] = [:]
    for change in BindingChange.all(from: last?.settings.access, to: settings.access) {
      let difference: AccessDifference = change.difference
      let authors: [Contributor] = attribution.contributors(to: Settings.accessFileName) {
        index, earlier in
        let later: Set<[ExactText]> =
          changedLater[index]
          ?? Set(
            rights.differences(from: AccessRights(earlier.access)).map { [$0.identity, $0.prefix] })
        changedLater[index] = later
        return !later.contains([difference.identity, difference.prefix])
      }
      let place: SourceSpan =
        settings.accessPlaces.prefixes[change.keys] ?? SourceSpan(file: Settings.accessFileName)
      let deputies: [Owners] = change.deputies.compactMap(owners.owners)
      let folder = ConfigPath(key: change.keys.description).folder
      let concerned: [Owners] =
        change.keys.isFolder
        ? owners.governing(folder) : [owners.owners(of: folder)].compactMap(\.self)
      let errorCount: Int = denials.count
      for entry in concerned where denials.count == errorCount {
        require(
          [entry] + deputies.filter(entry.mayBeReplaced), of: authors,
          for: .file(Settings.accessFileName),
          under: change.isOfService ? .serviceBinding : .ownership, at: place,
          key: entry.prefix.folder
        ) {
          "the access change '\(difference.text)' is made by \($0), who does not own '\(entry.prefix)'"
        }
      }
    }
  }
}
