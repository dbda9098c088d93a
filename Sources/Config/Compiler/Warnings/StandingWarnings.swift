package import ConfigModel

/// The warnings that a branch has before a change, so that those which the change adds can be told apart.
package struct StandingWarnings {
  private let earlier: [(tree: SourceTree, warnings: [Diagnostic])]

  /// - Parameter trees: the states before the change; none if the source is new.
  package init(in trees: [SourceTree], cache: CompileCache) {
    earlier = trees.map { ($0, Self.warnings(in: $0, after: $0, cache: cache)) }
  }

  /// Returns the warnings that `validate` has for a change, apart from those that a commit's trailers decide.
  package static func warnings(in tree: SourceTree, after old: SourceTree?, cache: CompileCache)
    -> [Diagnostic]
  {
    let history = CommitHistory(by: nil, waivers: [.prune]) { $0 == 1 ? old : nil }
    let compilation = Admission(of: tree, after: history, excusedBy: .replay, cache: cache).verdict
    let keys: KeySpace? = compilation.keySpace ?? compileValues(tree, cache: cache).keySpace
    var review = SourceReview(cache: cache)
    return review.diagnostics(of: compilation, in: tree, keys: keys).filter {
      $0.severity == .warning
    }
  }

  /// Returns the warnings among a tree's diagnostics that no earlier state has, in their order.
  package func added(among diagnostics: [Diagnostic], in tree: SourceTree) -> [Diagnostic] {
    earlier.reduce(diagnostics.filter { $0.severity == .warning }) { warnings, old in
      warnings.added(in: tree, since: old.warnings, in: old.tree)
    }
  }
}

extension Diagnostic {
  /// Compares two diagnostics without their lines, which other edits move.
  package func isSameProblem(as other: Diagnostic) -> Bool {
    (code, span.file, message) == (other.code, other.span.file, other.message)
  }
}
