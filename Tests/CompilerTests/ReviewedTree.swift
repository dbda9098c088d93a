import ConfigModel

@testable import Compiler

/// Returns a tree whose configsync.yaml has some settings.
func configuredTree(settings: String, files: [String: String]) -> SourceTree {
  treeWithIDs(files.merging(["configsync.yaml": "apiVersion: configsync/v1\n" + settings]) { $1 })
}

/// Returns the diagnostics of a commit that edits some files. Nil deletes one.
func diagnostics(
  from files: [String: String], editing edits: [String: String?], under settings: String,
  waivers: Set<Waiver> = []
) -> [Diagnostic] {
  let old = configuredTree(settings: settings, files: files)
  var edited = files
  for (path, text) in edits { edited[path] = text }
  let history = CommitHistory(by: ["a@b"], waivers: waivers) { $0 == 1 ? old : nil }
  return compile(configuredTree(settings: settings, files: edited), after: history).diagnostics
}

/// Returns the diagnostics that `validate` shows for a tree without history.
func reviewedDiagnostics(of tree: SourceTree) -> [Diagnostic] {
  let cache = CompileCache()
  return compileValues(tree, cache: cache).diagnostics(reviewing: tree, cache: cache)
}

extension Compilation {
  /// Returns the diagnostics with the warnings of a review, apart from those about settings that match no key.
  func diagnostics(reviewing tree: SourceTree, cache: CompileCache) -> [Diagnostic] {
    var review = SourceReview(cache: cache)
    return review.diagnostics(of: self, in: tree, keys: nil)
  }
}

extension [Diagnostic] {
  /// The severity and code of each error and warning.
  var summary: String {
    filter { $0.severity != .note }.map { "\($0.severity.rawValue) \($0.code.rawValue)" }.joined(
      separator: ", ")
  }
}
