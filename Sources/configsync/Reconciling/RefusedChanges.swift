import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel

/// The changes that the refused commit of a plan is meant to make. Its reviewer has to see them.
struct RefusedChanges {
  let keys: [VisibleChange]
  let access: [AccessDifference]

  /// Returns nil unless the latest commit is refused, and compiles.
  init?(of plan: ReconcilePlan, in source: GitConfigSource, cache: CompileCache) async throws {
    guard let last: ReconcilePlan.Commit = plan.commits.last, !last.findings.isEmpty else {
      return nil
    }
    var before = SourceTree([])
    if let base: CommitID = plan.commits.last(where: \.findings.isEmpty)?.facts.commit ?? plan.head
    {
      guard try await source.holds(base) else { return nil }
      before = try await source.tree(of: base)
    }
    // An operator may reject a commit because its files can't be read.
    guard let tree: SourceTree = try? await source.tree(of: last.facts.commit) else { return nil }
    let (old, new) = (compileValues(before, cache: cache), compileValues(tree, cache: cache))
    guard let oldKeys: KeySpace = old.keySpace, let newKeys: KeySpace = new.keySpace else {
      return nil
    }
    var diff = KeySpaceDiff(from: oldKeys, to: newKeys)
    diff.changes.removeAll { new.settings.delegated.contains($0.key) }
    let edited = Set(tree.changes(since: before).map(\.path))
    let exposesSecret: Bool =
      last.findings.contains { DiagnosticCode(rawValue: $0.code)?.isExposedSecret == true }
      || new.diagnostics.contains { $0.code.isExposedSecret && edited.contains($0.span.file) }
    keys = diff.visible(
      given: (old.diagnostics, new.diagnostics), declassified: Declassification(in: diff),
      hidingNew: exposesSecret)
    access = AccessRights(new.settings.access).differences(from: AccessRights(old.settings.access))
    if keys.isEmpty, access.isEmpty { return nil }
  }
}
