import ConfigModel
import RecordModel

extension SourceReconciler {
  /// Keeps a standby's watermark current, since any reconciler may be the one that survives.
  func watchForRestore(_ options: ReconcileOptions) async throws {
    let opening = Opening(tip: try await source.tip(), name: try await name(options), prefix: .root)
    try await verifyMirror(forSource: opening.name)
    let reader = StateReader(target: target, source: opening.name)
    let actual: ActualState = try await reader.read()
    try await loadWatermark(for: opening, in: actual)
    memory.hasLed = false
    try await SourceRun(self, options, reader, to: opening, from: actual).restore
      .suspendIfRestored()
  }

  func loadWatermark(for opening: Opening, in actual: ActualState) async throws {
    guard memory.watermark == nil,
      let saved: Watermark = watermarks?.load(of: opening.name, now: clock.now()),
      try await source.hasFetched(saved.head)
    else { return }
    // With both the store and the branch reset, nothing is left of what it describes.
    if actual.head == nil, try await !source.isAncestor(saved.head, of: opening.tip) { return }
    memory.watermark = saved
  }
}
