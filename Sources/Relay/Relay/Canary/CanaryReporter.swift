import RecordModel
import Synchronization

/// Reports a relay with `--canary` as one instance.
final class CanaryReporter: Sendable {
  private let relay: RelayParts
  private let board: ReportBoard
  private let reporter = ReportTable.Reporter(user: "", id: Int64.random(in: 1 ... .max))
  private let number: Mutex<UInt64> = Mutex(0)

  init(relay: RelayParts, board: ReportBoard) {
    self.relay = relay
    self.board = board
  }

  func report() {
    guard let view: CanaryView = relay.keeper.served?.canary else { return }
    number.withLock { number in
      number += 1
      _ = board.take(
        view.report, number: number, from: reporter, lifetime: relay.settings.recordLifetime)
    }
  }

  func leave() { board.remove(reporter, after: .exit) }
}
