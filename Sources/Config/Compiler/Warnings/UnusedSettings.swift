import ConfigModel

/// The warnings about grants, rollouts, owners and protected patterns that match no key.
///
/// They depend only on the names of the keys. A value remembers them, as long as the settings are the same.
struct UnusedSettings {
  private var last: (keys: KeySpace, warnings: [Diagnostic])?
  /// Keys that match each pattern. So does any superset, such as these keys with the name that is being typed.
  private var sufficient: KeySpace?

  mutating func warnings(about settings: Settings, given keys: KeySpace) -> [Diagnostic] {
    if let last, Self.names(of: last.keys, missingFrom: keys).isEmpty, keys.count == last.keys.count
    {
      self.last?.keys = keys
      return last.warnings
    }
    let warnings: [Diagnostic] =
      AccessReview.warnings(settings, keys) + unmatchedPatterns(in: settings, given: keys)
    last = (keys, warnings)
    return warnings
  }

  private mutating func unmatchedPatterns(in settings: Settings, given keys: KeySpace)
    -> [Diagnostic]
  {
    func all(given keys: KeySpace) -> [Diagnostic] {
      Self.unusedStagedPatterns(settings, keys) + Self.unusedOwners(in: settings, given: keys)
        + Self.unusedProtection(in: settings, given: keys)
    }
    if let known: KeySpace = sufficient {
      let lost: [ConfigPath] = Self.names(of: known, missingFrom: keys)
      let rest = KeySpace(items: known.items.applying(lost.map { (key: $0, value: nil) }))
      if lost.isEmpty || all(given: rest).isEmpty {
        sufficient = rest
        return []
      }
    }
    let warnings: [Diagnostic] = all(given: keys)
    sufficient = warnings.isEmpty ? keys : nil
    return warnings
  }

  private static func names(of old: KeySpace, missingFrom new: KeySpace) -> [ConfigPath] {
    var lost: [ConfigPath] = []
    new.items.differences(from: old.items) { key, _, item in if item == nil { lost.append(key) } }
    return lost
  }

  /// Returns a warning for each staged pattern without keys under its part before the first wildcard.
  /// After a typo there, commits would reach every instance at once.
  private static func unusedStagedPatterns(_ settings: Settings, _ keySpace: KeySpace)
    -> [Diagnostic]
  {
    settings.stagedPatterns.compactMap { (pattern: String, span: SourceSpan) -> Diagnostic? in
      let alone = RolloutSettings(folders: [pattern], steps: [])
      let fixed: Substring = pattern.prefix { $0 != "*" }.dropLast()
      let isUsed: Bool = keySpace.items.contains { key, _ in
        key.text.utf8.starts(with: fixed.utf8)
          && alone.stagedFolder(of: Array(key.text.utf8)) != nil
      }
      guard !isUsed else { return nil }
      return Diagnostic(
        .configUnused, .warning, at: span, "no key matches '\(pattern)', so it stages nothing",
        hint: "write the full key, including the source's prefix")
    }
  }

  /// Returns a warning for each entry of `owners` without keys. After a typo there, anyone may change the intended ones.
  private static func unusedOwners(in settings: Settings, given keys: KeySpace) -> [Diagnostic] {
    // A source with a filter doesn't see the keys that other entries cover.
    guard settings.only.isAll else { return [] }
    let entries: [(folder: ConfigPath, owners: Owners)] = settings.owners.entries
    var unmatched = Set(entries.filter { OwnerTable.isPattern($0.folder) }.map(\.owners.prefix))
    for (key, _) in keys.items {
      guard !unmatched.isEmpty else { break }
      unmatched.subtract(settings.owners.matches(key).map(\.prefix))
    }
    return entries.compactMap { prefix, owners in
      guard !OwnerTable.isPattern(prefix) || unmatched.contains(owners.prefix), keys[prefix] == nil,
        keys.items.first(from: prefix.appending(""))?.key.isInside(prefix) != true,
        prefix != prefix.top, !settings.delegated.covers(prefix)
      else { return nil }
      return Diagnostic(
        .configUnused, .warning, at: owners.span,
        "'\(owners.prefix)' covers no key"
          + (owners.isOpen ? "" : ", so its owners protect nothing yet"),
        hint: owners.prefix.text.contains("*")
          ? "'*' stands for exactly one whole segment"
          : "write the start of a key in full, including the source's prefix")
    }
  }

  /// Returns a warning for each pattern of `protect` without keys. After a typo there, the intended ones can be deleted.
  private static func unusedProtection(in settings: Settings, given keys: KeySpace) -> [Diagnostic]
  {
    guard settings.only.isAll else { return [] }
    return settings.protected.filter { entry in !keys.items.contains { entry.covers($0.key) } }.map
    {
      Diagnostic(
        .configUnused, .warning, at: $0.span,
        "no key matches '\($0.pattern.pattern)', so it protects nothing",
        hint: "write the full key, including the source's prefix; '**' matches all keys below one")
    }
  }
}
