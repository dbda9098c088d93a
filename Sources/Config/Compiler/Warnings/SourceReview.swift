package import ConfigModel
import Synchronization

/// Adds the warnings that only `validate`, `plan` and the editor look for to compilations.
///
/// It remembers its last review. As long as only the contents of files change, the next one costs what they affect.
package struct SourceReview {
  /// The review of paths and rules, with the files whose contents it has depended on.
  private struct Paths {
    var tree: SourceTree
    let readFiles: Set<String>
    let review: TreeReview
  }

  private let cache: CompileCache
  private var paths: Paths?
  private var content: ContentReview?
  private var unused: UnusedSettings = UnusedSettings()
  private var hiddenParts: [(DeclaredKeys, SelectedKeys)] = []

  package init(cache: CompileCache) { self.cache = cache }

  /// See `TreeReview.unpublished`; it is that of the last review.
  package var unpublished: [(kind: String, count: Int)] { paths?.review.unpublished ?? [] }

  /// Returns all diagnostics of a compilation, sorted.
  ///
  /// - Parameter keys: those that the settings must match; nil if they are unknown.
  package mutating func diagnostics(
    of compilation: Compilation, in tree: SourceTree, keys: KeySpace?
  )
    -> [Diagnostic]
  {
    let (settings, diagnostics) = (compilation.settings, compilation.diagnostics)
    var found: [Diagnostic] = pathWarnings(in: tree, settings: settings)
    found += keys.map { unused.warnings(about: settings, given: $0) } ?? []
    if compilation.keySpace != nil {
      found += PolicyStage.warnings(
        in: tree, settings: settings, cache: cache.unfiltered, memory: &hiddenParts)
    }
    // Without files, the settings have errors or the tree is too large.
    if compilation.fileCount > 0, !diagnostics.contains(where: { $0.code == .limitFiles }) {
      if content?.update(to: tree) != true {
        content = ContentReview(of: tree, settings: settings, cache: cache)
      }
      let unknownKeys = Set(diagnostics.filter { $0.code == .schemaUnknownKey }.map(\.span))
      found += content?.warnings.filter { !unknownKeys.contains($0.span) } ?? []
    }
    // The compilation has reported those that are mistakes.
    let mistakes: [SourceSpan: [Diagnostic]] = Dictionary(
      grouping: diagnostics.filter { $0.mistake != nil }, by: \.span)
    found.removeAll { warning in
      mistakes[warning.span]?.contains { $0.code == warning.code || $0.code == .valueType } == true
    }
    return DeclaredTypes.removing(
      from: diagnostics + found, in: tree, settings: readSettings(tree) ?? settings, cache: cache
    ).withoutQuotedSecrets.sortedByPlace()
  }

  private mutating func pathWarnings(in tree: SourceTree, settings: Settings) -> [Diagnostic] {
    if let known: Paths = paths, let edited: [String] = tree.editedFiles(since: known.tree),
      known.readFiles.isDisjoint(with: edited)
    {
      paths?.tree = tree
      return known.review.warnings
    }
    let log = ReadLog()
    let review = TreeReview(of: log.watching(tree), settings)
    paths = Paths(tree: tree, readFiles: log.paths.withLock { $0 }, review: review)
    unused = UnusedSettings()
    return review.warnings
  }
}

/// Records which files of a tree are read.
private final class ReadLog: Sendable {
  let paths = Mutex<Set<String>>([])

  func watching(_ tree: SourceTree) -> SourceTree {
    tree.applying(
      tree.files.map { file in
        let watched = SourceTree.File(
          path: file.path, kind: file.kind, objectID: file.objectID, byteCount: file.byteCount
        ) {
          self.paths.withLock { _ = $0.insert(file.path) }
          return try file.bytes()
        }
        return (file.path, watched)
      })
  }
}

extension SourceTree {
  /// Returns the files whose contents differ from an earlier tree's; nil if settings, names or kinds of files differ too.
  package func editedFiles(since old: SourceTree) -> [String]? {
    let all: [Difference] = differences(from: old)
    let isEdit: (Difference) -> Bool = {
      $0.old?.kind == .file && $0.new?.kind == .file && !SettingsFile.isSetting($0.path)
    }
    return all.allSatisfy(isEdit) ? all.map(\.path) : nil
  }
}
