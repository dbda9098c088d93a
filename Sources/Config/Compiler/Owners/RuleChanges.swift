package import ConfigModel

/// The rules that a change edits, apart from `access.yaml` and the settings that `OwnerStage` compares entry by entry.
package struct RuleChanges {
  /// The settings that need only the owners of the keys that they change, have a check of their own, or have no effect.
  private static let otherSettings: Set<String> = [
    "layers", "compose", "files", "owners", "onCall", "bots", "delegate", "rollbacks",
  ]

  /// The parts that apply to all keys, sorted.
  let global: [RulePart]
  /// The documents that other schemas check than before, sorted, each with the parts that cause that.
  let documents: [(key: ConfigPath, causes: [RulePart])]

  /// Both trees must compile.
  ///
  /// - Complexity: O(*m*) in changed files and in the bytes of the policies, unless a schema may have changed.
  init(
    from old: (tree: SourceTree, settings: Settings),
    to new: (tree: SourceTree, settings: Settings), cache: CompileCache
  ) {
    let files = new.tree.changes(since: old.tree)
    let settings = Set(old.settings.written.keys).union(new.settings.written.keys).filter {
      old.settings.written[$0] != new.settings.written[$0]
    }
    let policies =
      files.isEmpty ? [] : [old, new].map { PolicyFiles.paths(in: $0.tree, under: $0.settings) }
    let keyFiles = Set(
      old.settings.namedKeyFiles + new.settings.namedKeyFiles + [SealedValue.defaultKeyFile])
    global =
      (settings.subtracting(Self.otherSettings).map(RulePart.setting)
      + files.map(\.path).filter { path in policies.contains { $0.contains(path) } }.map(
        RulePart.policy)
      + files.filter {
        keyFiles.contains($0.path) || [$0.old, $0.new].contains(where: Self.hasPublicKey)
      }
      .map { RulePart.publicKeys($0.path) }).sorted()
    documents = SchemaCoverage.changes(from: old, to: new, among: files, cache: cache.unfiltered)
  }

  /// Returns a phrase such as "changes the rules: production.pub"; nil if no rule changes, or if the rules have no owners.
  package static func summary(from old: SourceTree, to new: SourceTree, cache: CompileCache)
    -> String?
  {
    guard let before = readSettings(old), before.hasOwners, let after = readSettings(new) else {
      return nil
    }
    let changes = RuleChanges(from: (old, before), to: (new, after), cache: cache)
    let ownership = ["owners", "onCall", "bots", "delegate"].filter {
      before.written[$0] != after.written[$0]
    }
    let parts = Set(
      changes.global + changes.documents.flatMap(\.causes) + ownership.map(RulePart.setting))
    return parts.isEmpty
      ? nil : "changes the rules: " + shortList(of: parts.sorted().map(\.description))
  }

  /// Takes the settings that a rollback can't restore without their owners out of a revert, since it would otherwise be
  /// refused, along with every later commit.
  ///
  /// - Returns: nil if there are none, or if they are all that the revert changes.
  package static func keepingOwnedSettings(of current: SourceTree, in reverted: SourceTree) throws
    -> (tree: SourceTree, kept: [RulePart])?
  {
    guard let before = readSettings(current), before.hasOwners, let after = readSettings(reverted),
      let today = try current.file(at: Settings.fileName)?.bytes(),
      let earlier = try reverted.file(at: Settings.fileName)?.bytes()
    else { return nil }
    let changed = Set(before.written.keys).union(after.written.keys).filter {
      before.written[$0] != after.written[$0]
    }
    let names = changed.subtracting(otherSettings).filter {
      RulePart.setting($0).rule == .otherRule
    }
    guard !names.isEmpty, names != changed || reverted.changes(since: current).count > 1,
      let text = RollbackSettings.restoring(today, in: earlier, only: names)
    else { return nil }
    let file = SourceTree.File(path: Settings.fileName, byteCount: text.count) { text }
    return (reverted.applying([(file.path, file)]), names.sorted().map(RulePart.setting))
  }

  /// A file that no rule names today may be named tomorrow. Other tools have `.pub` files, too.
  private static func hasPublicKey(_ file: SourceTree.File?) -> Bool {
    guard let file, file.path.hasSuffix(Settings.keyFileExtension),
      file.byteCount <= CompilerLimits.fileBytes
    else { return false }
    return (try? file.bytes())?.split { $0 <= 0x20 }.contains { word in
      ["configsync1", "configsync-pq1"].contains { word.starts(with: $0.utf8) }
    } ?? true
  }
}
