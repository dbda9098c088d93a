import Synchronization
import Testing

@testable import HostSystem

struct WatchdogTests {
  private final class ManualTime: Sendable {
    let uptime = Mutex<Duration>(.zero)

    func advance(seconds: Int) { uptime.withLock { $0 += .seconds(seconds) } }
  }

  private let time: ManualTime = ManualTime()
  private let watchdog: Watchdog

  init() {
    watchdog = Watchdog(timeout: .seconds(10)) { [time] in time.uptime.withLock { $0 } }
  }

  @Test func slowProgressIsNoStall() async {
    await watchdog.monitoring {
      for _ in 0..<5 {
        time.advance(seconds: 10)
        #expect(!watchdog.isStalled)
        Watchdog.noteProgress()
      }
      time.advance(seconds: 11)
      #expect(watchdog.isStalled)
      Watchdog.noteProgress()
      #expect(!watchdog.isStalled)
    }
  }

  @Test func anAllowanceLastsUntilTheNextProgress() async {
    await watchdog.monitoring {
      Watchdog.noteProgress(allowing: .seconds(3600))
      time.advance(seconds: 1000)
      #expect(!watchdog.isStalled)
      Watchdog.noteProgress()
      time.advance(seconds: 11)
      #expect(watchdog.isStalled)
    }
  }

  @Test func onlyTheMonitoredTaskCounts() async {
    time.advance(seconds: 100)
    #expect(!watchdog.isStalled)
    await watchdog.monitoring {
      time.advance(seconds: 11)
      await Task.detached { Watchdog.noteProgress() }.value
      #expect(watchdog.isStalled)
    }
    #expect(!watchdog.isStalled)
  }
}
