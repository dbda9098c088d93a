import ConfigModel
import Jsonnet

/// The warnings about values and their paths. They compare files, so a compilation doesn't wait for them.
struct ContentReview {
  /// The warnings of some files or groups by their index, without those that have none.
  private typealias Table = [Int: [Diagnostic]]

  private var tree: SourceTree
  private let settings: Settings
  private let cache: CompileCache
  /// The index of each file by its path; nil if a layer is a symbolic link, whose target may be any file.
  private let indices: [ExactText: Int]?
  private var outlines: [FileOutline]
  /// For each file, the indices of those that it overrides.
  private let lower: [[Int]]
  private let groups: [[Int]]
  /// For each file, the files that override it, and its groups. Only an update needs them.
  private lazy var dependents: (upper: [[Int]], groups: [[Int]]) = (inverse(lower), inverse(groups))
  private var own: Table = [:]
  private var overrides: Table = [:]
  private var related: Table = [:]

  init(of tree: SourceTree, settings: Settings, cache: CompileCache) {
    // Files without Jsonnet share no mutable state.
    nonisolated(unsafe) let compiler = UnitCompiler(tree, settings, cache, by: JsonnetDeadline())
    let plan = CompositionPlan(settings, in: tree)
    let files: [PublishedFile] = compiler.publishedFiles().compactMap(\.file).filter {
      $0.encoding != .raw && !$0.isJsonnet
    }
    let hasLinks: Bool =
      tree.files.contains { $0.kind == .symlink } && !settings.compositions.isEmpty
    self.tree = tree
    self.settings = settings
    self.cache = cache
    indices =
      hasLinks
      ? nil : Dictionary(zip(files.map { ExactText($0.file.path) }, 0...)) { first, _ in first }
    outlines = files.inParallel { compiler.outline(of: $0) }
    lower = Self.lowerLayers(of: files, in: LayerStacks(of: tree, settings: settings, plan: plan))
    groups = RelatedFiles.groups(of: files, in: tree, settings: settings, plan: plan)
    review(files: Array(files.indices), groups: Array(groups.indices))
  }

  var warnings: [Diagnostic] {
    func all(in table: Table) -> [Diagnostic] { table.sorted { $0.key < $1.key }.flatMap(\.value) }
    var reported: Set<SourceSpan> = []
    return all(in: own).uniqueFindings()
      + (all(in: overrides) + all(in: related)).filter { reported.insert($0.span).inserted }
  }

  /// Reviews again what depends on the edited files. Returns false if more than their contents has changed.
  mutating func update(to next: SourceTree) -> Bool {
    guard let indices, let paths: [String] = next.editedFiles(since: tree) else { return false }
    let compiler = UnitCompiler(next, settings, cache, by: JsonnetDeadline())
    var edited: [Int] = []
    for path in paths {
      guard let index: Int = indices[ExactText(path)] else { continue }
      // The compilation has reported these.
      var known: [Diagnostic] = []
      guard let file = next.file(at: path).flatMap({ compiler.published($0, &known) }) else {
        return false
      }
      outlines[index] = compiler.outline(of: file)
      edited.append(index)
    }
    tree = next
    let (upper, groups) = dependents
    review(
      files: Set(edited + edited.flatMap { upper[$0] }).sorted(),
      groups: Set(edited.flatMap { groups[$0] }).sorted())
    return true
  }

  private mutating func review(files: [Int], groups chosen: [Int]) {
    let (outlines, lower, groups) = (outlines, lower, groups)
    let layered: [Int] = files.filter { !lower[$0].isEmpty }
    let near: [[Diagnostic]] = layered.inParallel { file in
      NearPaths(in: outlines[file], over: lower[file].map { outlines[$0] }).warnings
    }
    let among: [[Diagnostic]] = chosen.inParallel { index in
      let group: [Int] = groups[index]
      let positions: [Int: Int32] = Dictionary(uniqueKeysWithValues: zip(group, 0...))
      let layers: [Set<Int32>] = group.map { Set(lower[$0].compactMap { positions[$0] }) }
      return NearPaths(among: group.map { outlines[$0] }) { layers[Int($0)] }.warnings
    }
    for file in files {
      own[file] = outlines[file].warnings.isEmpty ? nil : outlines[file].warnings
    }
    for (file, found) in zip(layered, near) { overrides[file] = found.isEmpty ? nil : found }
    for (group, found) in zip(chosen, among) { related[group] = found.isEmpty ? nil : found }
  }

  /// Returns, for each file, the indices of the lists that have it.
  private func inverse(_ lists: [[Int]]) -> [[Int]] {
    var found: [[Int]] = outlines.map { _ in [] }
    for (index, files) in lists.enumerated() {
      for file in files { found[file].append(index) }
    }
    return found
  }

  /// Returns, for each file, the indices of those that it overrides.
  private static func lowerLayers(of files: [PublishedFile], in stacks: LayerStacks) -> [[Int]] {
    let names: [[String]] = files.inParallel { stacks.files(below: $0.name) }
    guard names.contains(where: { !$0.isEmpty }) else { return names.map { _ in [] } }
    let indices: [ExactText: Int] = Dictionary(
      uniqueKeysWithValues: zip(files.map { ExactText($0.name) }, 0...))
    return names.map { $0.compactMap { indices[ExactText($0)] } }
  }
}
