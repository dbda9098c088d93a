/// The meaning of a record's flags. They are stored as optional Booleans.
extension ConsumerRecord {
  /// The part that an instance plays. If several flags are set, the first case that applies holds.
  package enum Standing: Hashable, Sendable {
    /// The instance has got a stop signal. It counts for nothing, and is not missed if it is killed.
    case stopping
    /// A person's command beside the service. It counts for nothing. See `Visitors`.
    case visitor
    /// The instance has exited because it rejected the keys. That counts until it runs again.
    case ended(hasRun: Bool)
    /// A declared job, which is never waited for.
    case job
    /// The instance counts for `wait`, health and rollouts.
    case serving
  }

  package var standing: Standing {
    if isStopping == true { return .stopping }
    if isVisitor == true { return .visitor }
    if hasEnded == true { return .ended(hasRun: hasNeverRun != true) }
    return isJob == true ? .job : .serving
  }

  /// False for a visitor and for an instance that was told to stop.
  package var counts: Bool { standing != .stopping && standing != .visitor }

  /// False for the rejection that an instance has left behind.
  package var hasProcess: Bool { hasEnded != true }

  /// The end that the record itself announces.
  package var farewell: ReportTable.Farewell? {
    switch standing {
    case .stopping: .exit
    case .ended: .crash
    case .visitor, .job, .serving: nil
    }
  }

  package mutating func noteStop() { isStopping = true }

  /// Turns the record into the rejection that an exiting instance leaves behind.
  package mutating func noteEnd() {
    hasEnded = true
    hasNeverRun = accepted == nil ? true : nil
    accepted = nil
  }
}
