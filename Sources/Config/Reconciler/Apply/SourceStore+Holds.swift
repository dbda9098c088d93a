import RecordModel

extension SourceStore {
  /// Shows a source with an emergency rollback as suspended, or as resumed.
  func setHeld(_ isHeld: Bool, by run: RunInputs) async throws {
    let reason = "\(isHeld ? "no" : "a") valid commit includes the emergency rollback"
    try await write(suspension(isHeld, because: reason, at: run.now))
  }

  /// Puts back the hold that `resume --force` has lifted, so that no later commit passes it unasked.
  func cancelOverride(by run: RunInputs) async throws {
    var record = suspension(
      true, because: "'resume --force' could not apply the latest commit, \(run.tip.short)",
      at: run.now)
    if actual.liveFiles?.isAhead == true {
      record?.emergency?.release = .onAgreement
    } else {
      record?.emergency = nil
      record?.needsForce = true
    }
    try await write(record)
  }

  private func suspension(_ isSuspended: Bool, because reason: String, at time: String)
    -> SuspensionRecord?
  {
    var record = actual.suspension
    record?.isSuspended = isSuspended
    record?.by = "configsync"
    record?.time = time
    record?.reason = reason
    return record
  }
}
