import ConfigModel

extension SettingsReader {
  mutating func readDelegation(_ value: ConfigValue) {
    guard case .sequence(let items) = value.content, items.count <= CompilerLimits.delegatedPrefixes
    else {
      return invalid(
        value.span,
        "delegate must be a list of at most \(CompilerLimits.delegatedPrefixes) prefixes")
    }
    var prefixes: [ConfigPath] = []
    for item in items {
      guard case .string(let text) = item.content, case let path = ConfigPath(key: text).folder,
        path.isInside(settings.prefix), !path.isReserved,
        path.segments(below: settings.prefix).allSatisfy({
          !$0.isEmpty && !$0.contains("*") && SettingsReader.isSegment($0)
        }),
        !prefixes.contains(where: path.overlaps)
      else {
        invalid(
          item.span,
          "expected a prefix under '\(settings.prefix.inside)', without wildcards, that overlaps no other in this list"
        )
        continue
      }
      prefixes.append(path)
    }
    settings.delegated = DelegatedPrefixes(prefixes.map(\.inside))
  }
}

extension Settings {
  /// Returns an error for the first key of each delegated prefix.
  func delegatedKeys(among items: SortedMap<ConfigPath, KeySpace.Item>) -> [Diagnostic] {
    delegated.all.compactMap { prefix in
      let path: ConfigPath = ConfigPath(key: prefix).folder
      guard
        let (key, item) = items.first(
          from: items[path] == nil ? path.appending(escaped: "") : path),
        key == path || key.isInside(path)
      else { return nil }
      return Diagnostic(
        .keyDelegated, at: item.origin, key: key,
        "'\(key)' belongs to another source, since '\(prefix)' is delegated",
        hint: "move the file to that source, or ignore it under 'files'")
    }
  }
}
