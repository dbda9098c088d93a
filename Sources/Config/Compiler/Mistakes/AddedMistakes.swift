import ConfigModel
import Jsonnet

/// The mistakes that a change adds to the live files, and that affect the source's own keys.
///
/// The reconciler and every prediction get them through `compile`. Both trees are compiled already.
///
/// - Complexity: O(*m*) in the changed files and keys, and in the mistakes of both trees.
struct AddedMistakes {
  typealias Side = CommitHistory.Published

  /// The source's keys that the change adds, removes or gives another value.
  let changes: [KeySpaceDiff.Change]
  private let old: Side
  private let new: Side
  /// The commits that were refused in between, newest first.
  private let carried: [CarriedCommit]
  private let only: KeyFilter
  private let cache: CompileCache

  init(from old: Side, to new: Side, for only: KeyFilter, cache: CompileCache) {
    self.old = old.restricted(to: only, cache: cache)
    self.new = new.restricted(to: only, cache: cache)
    carried = old.carried
    self.only = only
    self.cache = cache
    changes = KeySpaceDiff(from: self.old.keySpace, to: self.new.keySpace).changes
  }

  /// Returns nil if either tree has errors.
  init?(
    from old: (tree: SourceTree, result: Compilation),
    to new: (tree: SourceTree, result: Compilation), cache: CompileCache
  ) {
    guard let before = old.result.keySpace, let after = new.result.keySpace else { return nil }
    self.init(
      from: Side(old.result, keySpace: before, tree: old.tree),
      to: Side(new.result, keySpace: after, tree: new.tree),
      for: .all, cache: cache.unfiltered)
  }

  /// Returns the mistakes, as warnings. Those in `harmless` leave the source's keys as they are.
  func find() -> (harmful: [Diagnostic], harmless: [Diagnostic]) {
    let files: [SourceTree.Difference] = new.tree.differences(from: old.tree)
    guard !files.isEmpty else { return ([], []) }
    let changesRules: Bool = files.contains { $0.path == Settings.fileName }
    func mistakes(of side: Side, among changed: [SourceTree.File]) -> [Diagnostic] {
      side.diagnostics.filter { $0.mistake != nil }
        + (HiddenRules(of: side.settings)?.warnings(
          about: changesRules ? Array(side.tree.files) : changed) ?? [])
    }
    var documents = Documents(old: old, new: new, cache: cache)
    let written: [Diagnostic] = mistakes(of: new, among: files.compactMap(\.new))
      .added(in: new.tree, since: mistakes(of: old, among: files.compactMap(\.old)), in: old.tree) {
        isMove(from: $0, to: $1, &documents)
      }
    let values = GivenValues(from: old, to: new, changes: changes)
    let emptied = EmptiedFiles.mistakes(among: files, in: values, cache: cache)
    var replaced = ReplacedValues(among: files, in: values, cache: cache)
    var places = Set(written.map(\.span))
    let scalars = (replaced.mistakes() + addedWords(among: files, &documents)).filter {
      places.insert($0.span).inserted
    }
    let all: [Diagnostic] =
      DeclaredTypes.removing(
        from: written + scalars, in: new.tree, settings: new.settings, cache: cache)
      + emptied.filter { file in
        !written.contains { ($0.code, $0.span.file) == (file.code, file.span.file) }
      }
      + lostOverrides(among: files, in: values, besides: emptied)
    guard !all.isEmpty else { return ([], []) }
    let isAffected: (String) -> Bool = affectedFiles(among: files, &documents)
    func isHarmful(_ mistake: Diagnostic) -> Bool {
      guard mistake.mistake != nil else { return false }
      // A stricter schema changes no key, so only the owner of the key matters.
      if let key: ConfigPath = mistake.key { return concernsSource(key) }
      // The default may have moved to another document, which leaves that of the override as it is.
      if mistake.code == .keyOrphaned, !changes.isEmpty {
        return only.isAll || documents.of(mistake.span.file).contains(where: concernsSource)
      }
      let isAboutSchema: Bool = mistake.code.waiver == nil && mistake.code != .schemaPublishes
      // A number in an import reaches the keys of its program.
      let program: SourceSpan? = mistake.code == .numberLossy ? mistake.related.first?.span : nil
      return isAboutSchema || isAffected((program ?? mistake.span).file)
    }
    return (all.filter(isHarmful), all.filter { !isHarmful($0) })
  }

  /// Returns the unquoted `no` and `off` that the change adds.
  private func addedWords(among files: [SourceTree.Difference], _ documents: inout Documents)
    -> [Diagnostic]
  {
    guard changes.contains(where: { $0.new?.structured.map(BooleanWords.mayHaveMistake) == true })
    else { return [] }
    // A cache keeps one version of each file, so the old tree would evict the new one's.
    return BooleanWords.mistakes(in: files.compactMap(\.new), of: new, cache: cache).added(
      in: new.tree,
      since: BooleanWords.mistakes(in: files.compactMap(\.old), of: old, cache: CompileCache()),
      in: old.tree
    ) { isMove(from: $0, to: $1, &documents) }
  }

  private func lostOverrides(
    among files: [SourceTree.Difference], in values: GivenValues, besides emptied: [Diagnostic]
  ) -> [Diagnostic] {
    guard new.settings.hasLayers || old.settings.hasLayers else { return [] }
    let lost = LostLayers(in: values, cache: cache).mistakes(among: files)
    return lost
      + OrphanedOverrides(
        from: (old.tree, old.settings), over: carried.reversed().map(\.tree),
        to: (new.tree, new.settings), cache: cache
      )
      .warnings(besides: Set((emptied + lost).map(\.span.file)), findsMistakes: true)
  }

  /// Returns true if a mistake that leaves one file for another is live already. In another environment, it is new.
  private func isMove(from origin: String, to file: String, _ documents: inout Documents) -> Bool {
    let (before, after) = (documents.of(origin), documents.of(file))
    guard !before.isEmpty, !after.isEmpty else { return true }
    let isRename: Bool = new.tree.file(at: origin) == nil || old.tree.file(at: file) == nil
    return before.contains { document in
      concernsSource(document) && (isRename || after.contains(where: document.overlaps))
    }
  }

  private func concernsSource(_ path: ConfigPath) -> Bool {
    only.contains(path) || only.overlaps(prefix: path.inside)
  }

  /// Returns the test of whether a file may have caused a change of the source's keys.
  private func affectedFiles(among files: [SourceTree.Difference], _ documents: inout Documents)
    -> (String) -> Bool
  {
    guard !changes.isEmpty else { return { _ in false } }
    guard !only.isAll else { return { _ in true } }
    let lineages: [[ConfigPath]] = changes.map { Array(sequence(first: $0.key, next: \.parent)) }
    let edited = Set(files.flatMap { documents.of($0.path) })
    // A key outside the edited files has changed through a reference, an import or a rule, so any file can be the cause.
    guard !lineages.contains(where: edited.isDisjoint) else { return { _ in true } }
    let changed = Set(lineages.joined())
    var known: Documents = documents
    return { known.of($0).contains(where: changed.contains) }
  }
}

/// The documents that a file contributes to, before or after a change. Nothing is computed until one is asked for.
private struct Documents {
  let old: AddedMistakes.Side
  let new: AddedMistakes.Side
  let cache: CompileCache
  private lazy var compiler: UnitCompiler = UnitCompiler(
    new.tree, new.settings, cache, by: JsonnetDeadline())
  private lazy var plans: [CompositionPlan] = [old, new].map {
    CompositionPlan($0.settings, in: $0.tree)
  }

  init(old: AddedMistakes.Side, new: AddedMistakes.Side, cache: CompileCache) {
    self.old = old
    self.new = new
    self.cache = cache
  }

  mutating func of(_ path: String) -> [ConfigPath] {
    let settings: Settings = new.settings
    guard let name: String = PublishingRules(settings: settings).name(ofPath: path),
      settings.composition(of: name) != nil
    else { return compiler.keys(ofFile: path) }
    return plans.flatMap { plan in
      plan.users[ExactText(name), default: []].map {
        plan.documents[$0].path(under: settings.prefix)
      }
    }
  }
}

extension Settings {
  var hasLayers: Bool { !layers.isEmpty || !compositions.isEmpty }
}
