import Reconciler

/// The lease of a source. It is free as soon as its holder is dead, paused or isolated, so the
/// previous holder often still works after a takeover.
// Unchecked: a simulation runs in one thread.
final class SimulatedElection: @unchecked Sendable {
  private struct Lease: SourceLease {
    let election: SimulatedElection
    let process: SimulatedProcess
    let stage: RolloutStage

    var pause: Duration { .seconds(5) }
    var isOfAllSources: Bool { false }

    func holder(of source: String) async throws -> String? {
      try await process.request {
        if let other { return other }
        if election.holder !== process { stage.count("takeovers") }
        election.holder = process
        return nil
      }
    }

    func otherHolder(of source: String) async throws -> String? {
      try await process.request { other }
    }

    func release(_ source: String) {
      if election.holder === process { election.holder = nil }
    }

    private var other: String? {
      guard let holder: SimulatedProcess = election.holder, holder !== process, holder.isAlive,
        max(holder.pausedUntil, holder.isolatedUntil) <= stage.now
      else { return nil }
      return holder.name
    }
  }

  private var holder: SimulatedProcess?

  func lease(of process: SimulatedProcess, on stage: RolloutStage) -> any SourceLease {
    Lease(election: self, process: process, stage: stage)
  }
}
