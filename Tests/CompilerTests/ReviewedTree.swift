import ConfigModel

@testable import Compiler

/// Returns a tree whose configsync.yaml has some settings.
func configuredTree(settings: String, files: [String: String]) -> SourceTree {
  treeWithIDs(files.merging(["configsync.yaml": "apiVersion: configsync/v1\n" + settings]) { $1 })
}

/// Returns the diagnostics that `validate` shows for a tree without history.
func reviewedDiagnostics(of tree: SourceTree) -> [Diagnostic] {
  let cache = CompileCache()
  let compilation: Compilation = compileValues(tree, cache: cache)
  return compilation.diagnostics(
    reviewing: tree, by: TreeReview(of: tree, compilation.settings), cache: cache)
}

extension [Diagnostic] {
  /// The severity and code of each error and warning.
  var summary: String {
    filter { $0.severity != .note }.map { "\($0.severity.rawValue) \($0.code.rawValue)" }.joined(
      separator: ", ")
  }
}
