package import Foundation
package import Logging

/// A daily log warning about a certificate that has expired or expires soon.
package struct ExpiryWarning: Sendable {
  /// The time before its expiry from which a certificate needs attention.
  package static let period: TimeInterval = 14 * 86_400
  private static let pause: TimeInterval = 86_400

  private var warned: Date = .distantPast

  package init() {}

  /// Returns true if a certificate has expired or expires within `period`.
  package static func isDue(for expiry: Date, now: Date = Date()) -> Bool { expiry < now + period }

  /// Returns true if the last sixth of a lifetime is shorter than `period`, and has not begun. SPIRE renews
  /// after half of the lifetime, and step-ca and cert-manager after two thirds.
  static func isOnSchedule(_ certificate: ParsedCertificate, now: Date) -> Bool {
    isOnSchedule(from: certificate.notBefore, until: certificate.notAfter, now: now)
  }

  static func isOnSchedule(from start: Date, until expiry: Date, now: Date) -> Bool {
    let lifetime: TimeInterval = expiry.timeIntervalSince(start)
    return lifetime / 6 < period && now < expiry - lifetime / 6
  }

  /// Logs the warning if it is due and was not logged within the last day.
  ///
  /// - Parameter authority: the subject of the certificate if it is a CA's; nil for the own one.
  package mutating func check(
    expiry: Date?, authority: String? = nil, logger: Logger, now: Date = Date()
  ) {
    guard let expiry, ExpiryWarning.isDue(for: expiry, now: now),
      now.timeIntervalSince(warned) > ExpiryWarning.pause
    else { return }
    warned = now
    let kind: String = authority == nil ? "a certificate" : "a CA certificate"
    var metadata: Logger.Metadata = ["end": "\(expiry.formatted(.iso8601))"]
    metadata["subject"] = authority.map { "\($0)" }
    logger.warning("\(kind) \(expiry < now ? "has expired" : "expires soon")", metadata: metadata)
  }
}
