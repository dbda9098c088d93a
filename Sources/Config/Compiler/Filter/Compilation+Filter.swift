package import ConfigModel

extension Compilation {
  /// The keys of the source; nil if errors leave any of them open.
  package var completeKeys: KeySpace? {
    guard keySpace == nil else { return keySpace }
    let only: KeyFilter = settings.only
    let hidesAny: Bool =
      mayLackKeys || undeterminedKeys.contains(where: only.contains)
      || unknownPrefixes.contains { only.overlaps(prefix: $0.inside) }
    return hidesAny ? nil : partialKeys
  }

  /// Returns the compilation as a source with a filter sees it. No other key remains in it.
  func restricted(to only: KeyFilter, cache: CompileCache) -> Compilation {
    guard !only.isAll else { return self }
    var own: Compilation = self
    own.keySpace = keySpace.map { cache.keys(of: $0, matching: only) }
    own.partialKeys = partialKeys.map { cache.keys(of: $0, matching: only) }
    own.settings.only = only
    let prefix: ConfigPath = only.prefix(within: settings.prefix)
    own.settings.prefix = prefix
    if prefix != settings.prefix { own.settings.declaredPrefix = settings.prefix }
    if let keys: KeySpace = own.keySpace {
      own.settings.freezes.removeAll {
        !$0.under.isAll && $0.under.unmatchedEntries(in: keys) == $0.under.entries
      }
    }
    return own
  }
}

extension CommitHistory.Published {
  func restricted(to only: KeyFilter, cache: CompileCache) -> CommitHistory.Published {
    var own: CommitHistory.Published = self
    own.keySpace = cache.keys(of: keySpace, matching: only)
    return own
  }
}

extension CommitHistory.Last {
  func restricted(to only: KeyFilter, cache: CompileCache) -> CommitHistory.Last {
    guard case .known(let published) = self else { return self }
    return .known(published.restricted(to: only, cache: cache))
  }
}

extension PolicyStage {
  /// Returns the diagnostics that count for a source with a filter. Policies get the whole repository, but an error
  /// about another source's key counts only if it remains without that source's changes.
  ///
  /// - Complexity: each policy is evaluated a second time if there is such an error.
  func findings(_ config: KeySpace, previous: KeySpace, for only: KeyFilter) -> [Diagnostic] {
    let all: [Diagnostic] = findings(config, previous: previous)
    func isAboutOthers(_ diagnostic: Diagnostic) -> Bool {
      !only.isAll && diagnostic.isPolicyError && diagnostic.key.map(only.contains) != true
    }
    guard all.contains(where: isAboutOthers) else { return all }
    let ownChanges: [(key: ConfigPath, value: KeySpace.Item?)] = KeySpaceDiff(
      from: previous, to: config
    ).changes.filter { only.contains($0.key) }.map { ($0.key, $0.old) }
    let remaining: [Diagnostic] = findings(
      config, previous: KeySpace(items: config.items.applying(ownChanges)))
    // An evaluation that has reached a limit proves nothing.
    guard remaining.allSatisfy({ [.policyViolation, .policyInvalid].contains($0.code) }) else {
      return all
    }
    return all.filter { diagnostic in
      !isAboutOthers(diagnostic)
        || remaining.contains { $0.severity == .error && $0.key == diagnostic.key }
    }
  }
}
