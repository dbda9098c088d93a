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
    let outlines: [FileOutline] = files.inParallel { compiler.outline(of: $0) }
    let order = LayerOrder(of: files, settings: settings, plan: plan)
    let relaxed = Set(files.filter { $0.reading.convention == .spring }.map(\.file.path))
    let paths = NearPaths(
      in: outlines.map(\.documents), relaxedFiles: relaxed, lowerLayers: order.files(below:))
    return (outlines.flatMap(\.warnings) + paths.warnings).uniqueFindings()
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
