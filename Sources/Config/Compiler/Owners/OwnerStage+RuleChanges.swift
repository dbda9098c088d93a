import ConfigModel

/// The checks of changes to settings, policies, public keys and schemas.
extension OwnerStage {
  /// A rule for all keys needs every outermost entry, and a schema needs the owners of the keys that it covers.
  mutating func checkRuleChanges() {
    guard let changes = ruleChanges, let last else { return }
    for part in changes.global {
      for (_, entry) in owners.outermost { require(entry, for: part) }
    }
    var required: [[RulePart]: Set<ConfigPath>] = [:]
    for (document, causes) in changes.documents {
      // A key that comes or goes needs its owners anyway, unless it is open. Anyone could then delete
      // it, and bring it back without its schema.
      let old = last.keySpace.publishedKeys(at: document).filter { keys[$0] != nil || isOpen($0) }
      let new = causes.isEmpty ? [] : ([document] + keys.publishedKeys(at: document)).filter(isOpen)
      for key in old + new where settings.only.contains(key) {
        guard let entry = entry(governing: key) else { continue }
        if causes.isEmpty {
          requireForMove(of: key, by: entry, unless: &required[[], default: []])
        }
        for part in causes where required[[part], default: []].insert(entry.prefix).inserted {
          require(entry, for: part)
        }
      }
    }
  }

  private mutating func require(_ entry: Owners, for part: RulePart) {
    let authors: [Contributor] =
      if case .setting(let name) = part {
        attribution.contributors(to: Settings.fileName) {
          $1.written[name] == settings.written[name]
        }
      } else {
        attribution.contributors(to: part)
      }
    require(
      [entry], of: authors, for: .file(part.path), under: part.rule, about: [part],
      at: SourceSpan(file: part.path),
      key: entry.prefix.folder
    ) { "\(part) is changed by \($0), who does not own '\(entry.prefix)'" }
  }

  /// No rule has changed, but the key has moved to a file with other schemas, or its file is gone.
  private mutating func requireForMove(
    of key: ConfigPath, by entry: Owners, unless required: inout Set<ConfigPath>
  ) {
    guard required.insert(entry.prefix).inserted else { return }
    let place = keys[key]?.origin ?? SourceSpan(file: last?.keySpace[key]?.origin.file ?? "")
    let owned = isOpen(key) ? "'\(entry.prefix)'" : "it"
    require(
      [entry], of: attribution.contributorsToFiles(), for: .key(key), under: .restorableRule,
      at: place, key: key
    ) { "the schemas of '\(key)' are changed by \($0), who does not own \(owned)" }
  }
}
