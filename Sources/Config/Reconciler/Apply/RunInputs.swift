import Compiler
import RecordModel

/// The inputs of one run, which don't change while it lasts.
struct RunInputs: Sendable {
  let source: any ConfigSource
  let cache: CompileCache
  let clock: ReconcilerClock
  let options: ReconcileOptions
  var rollout = RolloutOptions()
  var reviews: Reviews
  /// The latest commit, at which the run ends.
  let tip: CommitID

  var scope: SourceScope { options.scope ?? .whole }
  var now: String { timestamp(secondsSince1970: clock.now()) }
  var files: FileHistory { FileHistory(of: source, cache: cache) }

  /// Returns the freeze that holds the source now. A developer's checkout is never frozen.
  func freeze(under rules: Settings?) throws(ReconcileError) -> Freeze? {
    options.followsCheckout ? nil : try clock.freeze(by: rules?.freezes ?? [])
  }
}
