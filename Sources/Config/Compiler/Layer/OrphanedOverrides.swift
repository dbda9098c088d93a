import ConfigModel
import Jsonnet

/// Warnings about overrides whose default a change removes, as a rename that forgets an environment does.
/// They quote no values.
struct OrphanedOverrides {
  /// The indices of the files in a comparison. Further ones are the lower layers that remain.
  private enum Role: Int32 { case newOverride, oldOverride, oldDefault }

  private let old: Side
  private let new: Side
  private let between: [SourceTree]

  /// - Parameter between: the files of the refused commits in between, oldest first.
  init(
    from before: (tree: SourceTree, settings: Settings), over between: [SourceTree] = [],
    to after: (tree: SourceTree, settings: Settings),
    cache: CompileCache
  ) {
    self.between = between
    // A cache keeps one version of each file, so the old tree would evict the new one's.
    old = Side(of: before.tree, settings: before.settings, cache: CompileCache())
    new = Side(of: after.tree, settings: after.settings, cache: cache)
  }

  /// - Parameters:
  ///   - reported: the paths of the layers whose loss has a diagnostic of its own.
  ///   - findsMistakes: true to mark those whose default has a successor. Only then does an override lose its effect.
  /// - Complexity: O(*m*) in the bytes of changed layers, unless one of them loses a name.
  func warnings(besides reported: Set<String>, findsMistakes: Bool = false) -> [Diagnostic] {
    let shrunk: [(name: String, outline: FileOutline)] = new.tree.differences(from: old.tree)
      .compactMap { difference in
        guard !reported.contains(difference.path),
          let name: String = old.layerName(ofPath: difference.path),
          let before: FileOutline = old.outline(of: name),
          losesNames(before, in: new.outline(of: name))
        else { return nil }
        return (name, before)
      }
    guard !shrunk.isEmpty else { return [] }
    let oldStacks: LayerStacks = old.stacks()
    let newStacks: LayerStacks = new.stacks()
    let commits = findsMistakes ? edits(in: newStacks) : []
    let found: [Diagnostic] = shrunk.flatMap { name, defaults in
      oldStacks.files(above: name).flatMap { override in
        warnings(
          in: override, over: defaults, named: name, remaining: newStacks.files(below: override)
        ) { orphan in commits.contains { $0.hasSuccessor(of: orphan, removedFrom: name) } }
      }
    }
    return Array(found.uniqueByPlace().prefix(CompilerLimits.diagnosticsPerFile))
  }

  /// Returns the edits of each commit. Those of different commits are unrelated, even if they go live together.
  private func edits(in stacks: LayerStacks) -> [LayerEdits] {
    var commits: [[LayerEdits.File]] = Array(repeating: [], count: between.count + 1)
    for difference in new.tree.differences(from: old.tree) {
      guard
        let name = new.layerName(ofPath: difference.path) ?? old.layerName(ofPath: difference.path)
      else { continue }
      var before = old.values(in: difference.old)
      var last = difference.old
      for (index, tree) in (between + [new.tree]).enumerated() {
        let file = tree.file(at: difference.path)
        guard !TreeChange.isSame(file, last) else { continue }
        let isLatest = TreeChange.isSame(file, difference.new)
        let after = file.map { (isLatest ? new : old).values(in: $0) }
        // A version with a syntax error has no values, so its edits count for the commit that fixes it.
        if after?.isEmpty == true, !isLatest { continue }
        commits[index].append(
          LayerEdits.File(
            name: name, hasDefaults: stacks.hasDefaults(in: name), before: before, after: after))
        before = after ?? []
        last = file
      }
    }
    return commits.map { LayerEdits($0) }
  }

  private func losesNames(_ before: FileOutline, in after: FileOutline?) -> Bool {
    PathIndex(of: [after, before].map { $0 ?? .empty }).nodes.contains { $0.files == [1] }
  }

  private func warnings(
    in override: String, over defaults: FileOutline, named name: String, remaining: [String],
    isReplaced: (String) -> Bool
  ) -> [Diagnostic] {
    guard let after: FileOutline = new.outline(of: override),
      let before: FileOutline = old.outline(of: override)
    else { return [] }
    let index = PathIndex(of: [after, before, defaults] + remaining.compactMap(new.outline))
    let orphaned: [Int32] = [Role.newOverride, .oldOverride, .oldDefault].map(\.rawValue)
    var found: [Diagnostic] = []
    var open: [Int] = index.nodes[0].children
    // A list replaces the inherited one as a whole, so its items override nothing.
    while let node: Int = open.popLast() {
      guard index.nodes[node].name != PathIndex.item else { continue }
      guard index.nodes[node].files == orphaned else {
        open += index.nodes[node].children
        continue
      }
      let orphan: String = index.text(of: node)
      let warning = Diagnostic(
        .keyOrphaned, .warning, at: index.nodes[node].span,
        "'\(orphan)' is still set here, but its default was removed from '\(name)'",
        hint: "rename or remove it here, too; " + Waiver.prune.advice)
      found.append(isReplaced(orphan) ? warning.asMistake() : warning)
    }
    return found
  }

  /// The tree before or after the change.
  private struct Side {
    let tree: SourceTree
    private let settings: Settings
    private let directories: LayerDirectories
    private let compiler: UnitCompiler

    init(of tree: SourceTree, settings: Settings, cache: CompileCache) {
      self.tree = tree
      self.settings = settings
      directories = LayerDirectories(settings.layers)
      compiler = UnitCompiler(tree, settings, cache, by: JsonnetDeadline())
    }

    func stacks() -> LayerStacks {
      LayerStacks(of: tree, settings: settings, plan: CompositionPlan(settings, in: tree))
    }

    func layerName(ofPath path: String) -> String? {
      PublishingRules(settings: settings).name(ofPath: path).flatMap {
        directories.directory(of: $0) != nil || settings.composition(of: $0) != nil ? $0 : nil
      }
    }

    func values(in file: SourceTree.File?) -> [ConfigValue] {
      file.map(compiler.writtenValues) ?? []
    }

    /// Returns nil if a file is missing, raw or not published.
    func outline(of name: String) -> FileOutline? {
      // The compilation has reported these.
      var known: [Diagnostic] = []
      return tree.file(at: settings.path(ofName: name))
        .flatMap { compiler.published($0, &known) }
        .flatMap { $0.encoding == .raw ? nil : compiler.outline(of: $0) }
    }
  }
}
