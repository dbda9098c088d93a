import RecordModel
import RelayCore
import Testing

@testable import Reconciler

/// A server whose master keeps running while one worker after another exits.
struct PlannedExitTests {
  @Test(arguments: [true, false]) func onlyUnplannedExitsFailARollout(isPlanned: Bool) async throws
  {
    var fleet: MonitoredFleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(100, bake: 600)], count: 0)
    var relay = ModelRelay()
    var worker = InstanceTraits()
    // A relay reads this only in a sign-off, but the model sends the same traits in each request.
    worker.isPlannedExit = isPlanned
    try relay.start("web:1", traits: InstanceTraits(), draw: Draw(1), in: fleet, at: 0)
    for process in 2...12 {
      try relay.start("web:\(process)", traits: worker, draw: Draw(1), in: fleet, at: 0)
      for _ in 0..<5 {
        try relay.advance(in: fleet, at: 0)
        try await fleet.run(seconds: 1)
      }
      try relay.end("web:\(process)", as: .clean, in: fleet, at: 0)
    }
    #expect(try fleet.record.failure?.signal == (isPlanned ? nil : .crashed))
  }
}
