import ConfigModel
import RecordModel

extension SourceReconciler {
  /// Keeps a standby's watermark current, since any reconciler may be the one that survives.
  func watchForRestore(_ options: ReconcileOptions) async throws {
    let opening = Opening(tip: try await source.tip(), name: try await name(options), prefix: .root)
    let reader = StateReader(target: target, source: opening.name)
    try await loadWatermark(for: opening)
    memory.hasLed = false
    try await SourceRun(self, options, reader, to: opening, from: reader.read()).restore
      .suspendIfRestored()
  }

  func loadWatermark(for opening: Opening) async throws {
    guard memory.watermark == nil,
      let saved: Watermark = watermarks?.load(of: opening.name, now: clock.now()),
      try await source.hasFetched(saved.head)
    else { return }
    memory.watermark = saved
  }
}
