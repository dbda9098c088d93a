import ConfigModel
import Dispatch
import Jsonnet
import Synchronization

/// Runs the policies on another thread while schemas check a process's first tree.
///
/// The previous keys are compiled later, so the policies get those that the commit most likely follows. Their result
/// counts only if the schemas pass, and if the real arguments turn out to be the same.
final class EarlyPolicies: Sendable {
  private struct Outcome: Sendable {
    let keys: KeySpace
    let previous: KeySpace
    let diagnostics: [Diagnostic]
  }

  private let running: DispatchGroup = DispatchGroup()
  private let outcome: Mutex<Outcome?> = Mutex(nil)

  /// - Parameter parent: the tree of the commit before; nil if there is none.
  func start(
    _ stage: PolicyStage, on keys: KeySpace, of tree: SourceTree, after parent: SourceTree?
  ) {
    // Most edits leave a policy's declared keys as they are, but any edit changes the arguments of one without.
    guard parent?.differences(from: tree).isEmpty != false || stage.readsOnlyDeclaredKeys else {
      return
    }
    let previous: KeySpace = parent == nil ? .empty : keys
    // A serial queue always gets a thread, even if the shared pool is waiting.
    DispatchQueue(label: "policies").async(group: running) {
      let diagnostics: [Diagnostic] = stage.findings(keys, previous: previous)
      self.outcome.withLock {
        $0 = Outcome(keys: keys, previous: previous, diagnostics: diagnostics)
      }
    }
  }

  func wait() { running.wait() }

  /// Returns nil unless the policies have run with these arguments. The cache may still have their results.
  func diagnostics(of keys: KeySpace, after previous: KeySpace) -> [Diagnostic]? {
    wait()
    guard let known: Outcome = outcome.withLock({ $0 }), known.keys.hasValues(of: keys),
      known.previous.hasValues(of: previous)
    else { return nil }
    return known.diagnostics
  }
}
