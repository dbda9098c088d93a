package import ConfigModel
import Jsonnet

/// The warnings about values and their paths. They compare all files, so a compilation doesn't wait for them.
enum ContentReview {
  static func warnings(in tree: SourceTree, settings: Settings, cache: CompileCache) -> [Diagnostic]
  {
    // Files without Jsonnet share no mutable state.
    nonisolated(unsafe) let compiler = UnitCompiler(tree, settings, cache, by: JsonnetDeadline())
    let plan = CompositionPlan(settings, in: tree)
    // The compilation has reported these.
    var known: [Diagnostic] = []
    let files: [PublishedFile] = tree.files.compactMap { compiler.published($0, &known) }.filter {
      $0.encoding != .raw && !$0.isJsonnet
    }
    let results: [(documents: [ConfigValue], warnings: [Diagnostic])] = files.inParallel { file in
      let documents: [ConfigValue] = compiler.values(of: file)
      return (
        file.reading.convention == .spring ? documents.map(asProperties) : documents,
        Array(documents.flatMap(MalformedURLs.warnings).prefix(CompilerLimits.lineWarnings))
      )
    }
    let order = LayerOrder(of: files, settings: settings, plan: plan)
    let relaxed = Set(files.filter { $0.reading.convention == .spring }.map(\.file.path))
    let paths = NearPaths(
      in: results.map(\.documents), relaxedFiles: relaxed, lowerLayers: order.files(below:))
    return (results.flatMap(\.warnings) + paths.warnings).uniqueFindings()
  }

  /// Nests a Spring document's dotted names, so that all ways to write a property give one path.
  private static func asProperties(_ document: ConfigValue) -> ConfigValue {
    var known: [Diagnostic] = []
    return nested(PropertyReader.nodes(of: document, layer: 0, errors: &known), at: document.span)
  }

  private static func nested(_ nodes: [PropertyNode], at span: SourceSpan) -> ConfigValue {
    let members: [ConfigValue.Member] = nodes.map { node in
      let value: ConfigValue =
        (node.children.isEmpty ? node.value : nil) ?? nested(node.children, at: node.keySpan)
      return ConfigValue.Member(
        key: node.stem, keySpan: node.keySpan,
        value: node.isListItem ? ConfigValue(.sequence([value]), at: node.keySpan) : value)
    }
    return ConfigValue(.map(members), at: span)
  }
}

/// Says which files a file overrides.
private struct LayerOrder {
  private let files: [PublishedFile]
  private let settings: Settings
  private let plan: CompositionPlan
  private let directories: LayerDirectories
  /// The files of `compose` by name, and the others by name without the extension.
  private var indices: [String: Int32] = [:]

  init(of files: [PublishedFile], settings: Settings, plan: CompositionPlan) {
    self.files = files
    self.settings = settings
    self.plan = plan
    directories = LayerDirectories(settings.layers)
    for (index, file) in files.enumerated()
    where !settings.layers.isEmpty || !plan.documents.isEmpty {
      indices[
        plan.users[ExactText(file.name)] == nil ? ConfigPath.stem(of: file.name) : file.name] =
        Int32(index)
    }
  }

  func files(below index: Int32) -> Set<Int32> {
    let file: PublishedFile = files[Int(index)]
    var names: [String] = (plan.users[ExactText(file.name)] ?? []).flatMap { document in
      plan.documents[document].files.prefix { $0 != file.name }
    }
    if let directory: String = directories.directory(of: file.name) {
      names += settings.layers.filter { $0.directories.contains(directory) }
        .flatMap { $0.directories.prefix { $0 != directory } }
        .map { $0 + "/" + ConfigPath.stem(of: file.path(in: directory)) }
    }
    return Set(names.compactMap { indices[$0] })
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
    return (diagnostics + review.warnings + content.filter { !unknownKeys.contains($0.span) })
      .withoutQuotedSecrets.sortedByPlace()
  }
}
