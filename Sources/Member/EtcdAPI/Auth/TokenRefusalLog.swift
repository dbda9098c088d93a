import Identity
import Logging
import MetricsText
import Synchronization

/// Counts refused tokens, and logs their causes at a limited rate.
final class TokenRefusalLog: Sendable {
  /// Lines for each cause in a minute. Further refusals are only counted.
  private static let linesPerCause: Int = 10

  private let logger: Logger
  private let counts: Mutex<[TokenRefusal.Cause: Int]> = Mutex([:])
  /// A limiter for each cause, so that a flood of one kind does not hide the others.
  private let limiters: [TokenRefusal.Cause: LogLimiter] = Dictionary(
    uniqueKeysWithValues: TokenRefusal.Cause.allCases.map {
      ($0, LogLimiter(linesPerInterval: TokenRefusalLog.linesPerCause))
    })

  init(logger: Logger) { self.logger = logger }

  func count(_ refusal: TokenRefusal) {
    counts.withLock { $0[refusal.cause, default: 0] += 1 }
  }

  /// - Parameter address: the client's host; nil for a local client.
  func record(_ refusal: TokenRefusal, from address: String?) {
    count(refusal)
    let client: String = address ?? "local"
    // Clients with a password routinely find their token expired, and log in again.
    let level: Logger.Level = refusal.cause == .unknownToken ? .info : .warning
    limiters[refusal.cause]?.log(
      "refused a token", level: level, key: "\(client) \(refusal)",
      metadata: [
        "cause": "\(refusal.cause.rawValue)", "client": "\(client)", "reason": "\(refusal)",
      ],
      to: logger)
  }

  var metricsText: String {
    let counts: [TokenRefusal.Cause: Int] = counts.withLock { $0 }
    return MetricFamily(
      "configsync_tokens_refused_total", .counter, "Requests refused because of their token.",
      TokenRefusal.Cause.allCases.map {
        .init(labels: [("cause", $0.rawValue)], value: "\(counts[$0] ?? 0)")
      }
    ).text
  }
}
