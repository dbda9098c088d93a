package import ConfigModel

/// Files that decide how all others are read: configsync.yaml, access.yaml and .gitattributes.
enum SettingsFile {
  /// Returns whether the whole tree must be compiled again if the file at this path changes.
  static func isSetting(_ path: String) -> Bool {
    path == Settings.fileName || path == Settings.accessFileName || rightName(of: path) != nil
      || path == ".gitattributes" || path.hasSuffix("/.gitattributes")
  }

  /// Returns the correct name of a settings file that is misnamed, such as `configsync.yml`; nil
  /// for any other file.
  private static func rightName(of path: String) -> String? {
    guard path.utf8.count < 20, !path.utf8.contains(UInt8(ascii: "/")) else { return nil }
    let name = path.lowercased()
    for right in [Settings.fileName, Settings.accessFileName] where path != right {
      let stem = right.dropLast("yaml".count)
      // A file like access.json is likely to belong to another program.
      let ends = right == Settings.fileName ? ["yaml", "yml", "json", "toml"] : ["yaml", "yml"]
      if name.hasPrefix(stem), ends.contains(String(name.dropFirst(stem.count))) { return right }
    }
    return nil
  }

  /// Returns a finding for each settings file with a wrong name. The settings in it would be
  /// ignored, and the file would be published as configuration.
  ///
  /// - Complexity: O(*n*) in files.
  static func misnamed(in tree: SourceTree) -> [Diagnostic] {
    tree.files.compactMap { file in
      rightName(of: file.path).map { right in
        Diagnostic(
          .configMisnamed, at: SourceSpan(file: file.path),
          "settings are read from '\(right)', not from '\(file.path)'",
          hint: "rename it: git mv '\(file.path)' '\(right)'")
      }
    }
  }

  /// Returns a finding if the folder that `root` names does not exist. Without this check the
  /// configuration would be valid and empty.
  static func missingRoot(of settings: Settings, in tree: SourceTree) -> Diagnostic? {
    guard !settings.root.isEmpty, !tree.hasFiles(below: settings.root + "/"),
      let place = settings.rootPlace
    else { return nil }
    let folders = Set(tree.files.compactMap { $0.path.split(separator: "/").dropLast().first })
    let near = folders.sorted().first { folder in
      folder.lowercased() == settings.root.lowercased()
        || Spelling.isNear(String(folder), settings.root)
    }
    return Diagnostic(
      .configInvalid, at: place,
      "the directory '\(settings.root)' does not exist in the repository",
      hint: near.map { "did you mean '\($0)'?" }
        ?? "'root' is the directory that contains the namespaces; Git does not track empty "
        + "directories")
  }
}

extension SourceTree {
  package var hasSettings: Bool { file(at: Settings.fileName) != nil }
}
