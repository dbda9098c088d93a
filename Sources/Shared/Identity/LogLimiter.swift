package import Logging
import Synchronization

/// A rate limiter for log lines that strangers can trigger, such as refused certificates and tokens.
///
/// Each key gets one line per interval, and an interval has at most `linesPerInterval` lines. The
/// next line that is logged reports how many were suppressed before it.
package final class LogLimiter: Sendable {
  /// Characters of a metadata value that `printable` keeps.
  package static let maxValueLength: Int = 300

  private struct State {
    var start: ContinuousClock.Instant?
    /// Hashes, so that a long key costs no memory.
    var logged: Set<Int> = []
    var suppressed: Int = 0
  }

  private let interval: Duration
  private let linesPerInterval: Int
  private let state: Mutex<State> = Mutex(State())

  package init(interval: Duration = .seconds(60), linesPerInterval: Int = 30) {
    self.interval = interval
    self.linesPerInterval = linesPerInterval
  }

  /// Decides whether to log a line.
  ///
  /// - Parameter key: identifies lines that repeat each other, such as a cause and a host.
  /// - Returns: the number of lines suppressed since the last logged one; nil to suppress this one.
  package func admit(key: String, now: ContinuousClock.Instant = .now) -> Int? {
    state.withLock { state in
      if state.start.map({ now - $0 >= interval }) ?? true {
        state.start = now
        state.logged.removeAll()
      }
      guard state.logged.count < linesPerInterval, state.logged.insert(key.hashValue).inserted
      else {
        state.suppressed += 1
        return nil
      }
      defer { state.suppressed = 0 }
      return state.suppressed
    }
  }

  /// Logs a line if `admit` allows it, and adds the field `suppressed` if lines were suppressed.
  package func log(
    _ message: Logger.Message, level: Logger.Level = .warning, key: String,
    metadata: @autoclosure () -> Logger.Metadata, to logger: Logger
  ) {
    guard let suppressed: Int = admit(key: key) else { return }
    var fields: Logger.Metadata = metadata()
    if suppressed > 0 { fields["suppressed"] = "\(suppressed)" }
    logger.log(level: level, message, metadata: fields)
  }

  /// Returns a stranger's string cut to `maxValueLength`, with `?` for each control character.
  package static func printable(_ text: String) -> String {
    var result: String.UnicodeScalarView = String.UnicodeScalarView()
    for scalar in text.unicodeScalars.prefix(maxValueLength) {
      switch scalar.properties.generalCategory {
      case .control, .format, .lineSeparator, .paragraphSeparator: result.append("?")
      default: result.append(scalar)
      }
    }
    return String(result) + (text.unicodeScalars.dropFirst(maxValueLength).isEmpty ? "" : "...")
  }
}
