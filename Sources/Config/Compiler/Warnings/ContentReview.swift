package import ConfigModel
import Jsonnet

/// The warnings about values and their paths. They compare files, so a compilation doesn't wait for them.
enum ContentReview {
  static func warnings(in tree: SourceTree, settings: Settings, cache: CompileCache) -> [Diagnostic]
  {
    // Files without Jsonnet share no mutable state.
    nonisolated(unsafe) let compiler = UnitCompiler(tree, settings, cache, by: JsonnetDeadline())
    let plan = CompositionPlan(settings, in: tree)
    let files: [PublishedFile] = compiler.publishedFiles().compactMap(\.file).filter {
      $0.encoding != .raw && !$0.isJsonnet
    }
    let outlines: [FileOutline] = files.inParallel { compiler.outline(of: $0) }
    let lower: [[Int]] = lowerLayers(
      of: files, in: LayerStacks(of: tree, settings: settings, plan: plan))
    let overrides: [[Diagnostic]] = files.indices.filter { !lower[$0].isEmpty }.inParallel { file in
      NearPaths(in: outlines[file], over: lower[file].map { outlines[$0] }).warnings
    }
    let related: [[Diagnostic]] = RelatedFiles.groups(
      of: files, in: tree, settings: settings, plan: plan
    )
    .inParallel { group in
      let positions: [Int: Int32] = Dictionary(uniqueKeysWithValues: zip(group, 0...))
      let layers: [Set<Int32>] = group.map { Set(lower[$0].compactMap { positions[$0] }) }
      return NearPaths(among: group.map { outlines[$0] }) { layers[Int($0)] }.warnings
    }
    var reported: Set<SourceSpan> = []
    let own: [Diagnostic] = outlines.flatMap(\.warnings).uniqueFindings()
    let strings: Set<SourceSpan> =
      own.contains { $0.code == .textBoolean }
      ? BooleanWords.declaredStrings(in: tree, cache: cache) : []
    return own.filter { $0.code != .textBoolean || !strings.contains($0.span) }
      + (overrides + related).joined().filter { reported.insert($0.span).inserted }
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

extension Compilation {
  /// Returns all diagnostics, including the warnings that only `validate` and `plan` look for.
  package func diagnostics(reviewing tree: SourceTree, by review: TreeReview, cache: CompileCache)
    -> [Diagnostic]
  {
    let unknownKeys = Set(diagnostics.filter { $0.code == .schemaUnknownKey }.map(\.span))
    // Without files, the settings have errors or the tree is too large.
    let isReadable: Bool = fileCount > 0 && !diagnostics.contains { $0.code == .limitFiles }
    let content: [Diagnostic] =
      isReadable ? ContentReview.warnings(in: tree, settings: settings, cache: cache) : []
    let policies: [Diagnostic] =
      keySpace == nil
      ? [] : PolicyStage.warnings(in: tree, settings: settings, cache: cache.unfiltered)
    // The compilation has reported those that are mistakes.
    let mistakes: [SourceSpan: [Diagnostic]] = Dictionary(
      grouping: diagnostics.filter { $0.mistake != nil }, by: \.span)
    let reviewed: [Diagnostic] =
      (review.warnings + policies + content.filter { !unknownKeys.contains($0.span) }).filter {
        mistakes[$0.span]?.map(\.code).contains($0.code) != true
      }
    return (diagnostics + reviewed).withoutQuotedSecrets.sortedByPlace()
  }
}
