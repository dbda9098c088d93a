import RecordModel
import Testing

@testable import Reconciler

/// A server whose master has the ID 1, and whose workers 2 and 3 have run since before the rollout.
struct WatchedServerTests {
  enum Ending: Sendable { case kill, recycling, timeout }

  struct Row: Sendable, CustomTestStringConvertible {
    let testDescription: String
    /// The workers that end, in order. Their successors are numbered from 4.
    let endings: KeyValuePairs<Int64, Ending>
    /// For each timeout, whether a reload may explain it.
    let excused: [Bool]
  }

  static let rows: [Row] = [
    Row(
      testDescription: "a reload replaces each worker once",
      endings: [2: .timeout, 3: .timeout, 4: .timeout], excused: [true, true, false]),
    Row(
      testDescription: "a recycled worker leaves its excuse to one successor",
      endings: [2: .recycling, 4: .timeout, 5: .timeout], excused: [true, false]),
    Row(
      testDescription: "a killed worker leaves no excuse",
      endings: [2: .kill, 4: .timeout], excused: [false]),
    Row(
      testDescription: "a worker that is still listed excuses no other",
      endings: [2: .timeout, 4: .timeout, 5: .timeout], excused: [true, false, false]),
  ]

  @Test(arguments: rows) func aReloadExplainsOneReplacementOfEachEarlierWorker(row: Row) {
    var running: [Int64] = [1, 2, 3]
    var group = CanaryCensus.Group(prefix: MonitoredFleet.api, commit: nil, isStaged: true)
    var server = WatchedServer(process(id: 1), isNew: false)
    var exits: [WatchedServer.Exit] = server.observe(running.map(process(id:)), in: group)
    for (successor, (worker, ending)) in zip(Int64(4)..., row.endings) {
      running = running.filter { $0 != worker } + [successor]
      if ending == .recycling { group.plannedExits.insert(worker) }
      if ending == .timeout { group.unhealthyExits.insert(worker) }
      exits += server.observe(running.map(process(id:)), in: group)
    }
    #expect(exits.map { !$0.isNew } == row.excused)
  }

  private func process(id: Int64) -> CanaryCensus.Instance {
    let record = ConsumerRecord(instance: "web:\(id)", prefix: MonitoredFleet.api)
    return CanaryCensus.Instance(
      lease: id, reporter: id, server: 1, isWorker: id != 1,
      record: CanaryCensus.Excerpt(of: record), folders: [])
  }
}
