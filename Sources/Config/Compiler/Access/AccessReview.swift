import ConfigModel

/// Warnings about roles that are valid and give access to nothing.
enum AccessReview {
  /// Returns a warning for each prefix that has no keys, or lacks the slash that would make it one.
  ///
  /// - Complexity: O(*m* log *n*) for *m* prefixes.
  static func warnings(_ settings: Settings, _ keySpace: KeySpace) -> [Diagnostic] {
    settings.accessPlaces.prefixes.sorted { $0.key < $1.key }.compactMap { prefix, place in
      guard !prefix.isFolder else { return warning(ofEmpty: prefix, at: place, settings, keySpace) }
      var text = prefix.description
      while let last = text.last, last == "*" || last.isWhitespace { text.removeLast() }
      let path = ConfigPath(key: text).folder
      guard keySpace[ConfigPath(key: prefix.description)] == nil,
        keySpace.items.first(from: path.appending(escaped: ""))?.key.isInside(path) == true
      else { return nil }
      return Diagnostic(
        .configUnused, .warning, at: place, "'\(prefix)' is not a key, but there are keys under it",
        hint: "to grant a prefix, add a trailing slash: '\(path)/'")
    }
  }

  /// Returns nil if a prefix has keys, or may get them from elsewhere.
  private static func warning(
    ofEmpty prefix: ExactText, at place: SourceSpan, _ settings: Settings, _ keySpace: KeySpace
  ) -> Diagnostic? {
    let path: ConfigPath = ConfigPath(key: prefix.description).folder
    guard settings.only.isAll, !path.isReserved, path != settings.prefix,
      keySpace.items.first(from: path.appending(escaped: ""))?.key.isInside(path) != true,
      !settings.delegated.covers(path),
      settings.access?.roles.values.joined().contains(where: {
        $0.access != .read && ConfigPath(key: $0.prefix.description).folder.overlaps(path)
      }) != true
    else { return nil }
    return Diagnostic(
      .configUnused, .warning, at: place, "there is no key under '\(prefix)'",
      hint: "write the prefix in full, as 'configsync build' shows the keys")
  }

  /// Returns a warning if a file has the name and the version of a settings file and does not lie at the
  /// top of the repository, so that it is published.
  static func misplaced(_ file: SourceTree.File, in tree: SourceTree, by rules: PublishingRules)
    -> Diagnostic?
  {
    for name in [Settings.fileName, Settings.accessFileName]
    where file.kind == .file && file.path.hasSuffix("/" + name) {
      guard file.byteCount <= CompilerLimits.fileBytes, let bytes = try? file.bytes(),
        SourceText.contains(Array("apiVersion: configsync/".utf8), in: bytes)
      else { return nil }
      let directory = String(file.path.dropLast(name.count))
      if tree.file(at: Settings.fileName) != nil,
        tree.file(at: directory + Settings.fileName) != nil
      {
        guard let inner: String = rules.name(of: file), rules.encoding(of: inner) != nil else {
          return nil
        }
        return Diagnostic(
          .configMisnamed, .warning, at: SourceSpan(file: file.path),
          "these settings of another source are published as keys",
          hint: "add {match: \"\(inner.dropLast(name.count))**\", ignore: true} under 'files'")
      }
      return Diagnostic(
        .configMisnamed, .warning, at: SourceSpan(file: file.path),
        "these settings have no effect here",
        hint: "'\(name)' is only read from the repository root: git mv '\(file.path)' '\(name)'"
          + (name == Settings.fileName
            ? "; for a source of its own, name its directory with --path" : ""))
    }
    return nil
  }
}
