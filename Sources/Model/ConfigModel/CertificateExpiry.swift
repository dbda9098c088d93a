/// The period before a certificate's expiry in which it counts as a health problem.
package enum CertificateExpiry {
  package static let warningDays: Int64 = 14

  /// Returns true if a certificate has expired or expires within `warningDays`.
  ///
  /// - Parameters:
  ///   - expiry: a time in UTC, in the format of RFC 3339.
  ///   - now: seconds since 1970.
  package static func isNear(_ expiry: String, now: Int64) -> Bool {
    expiry < timestamp(secondsSince1970: now + warningDays * 86_400)
  }

  /// Returns "expires on …" or "expired on …".
  package static func text(_ expiry: String, now: Int64) -> String {
    let verb: String = expiry < timestamp(secondsSince1970: now) ? "expired" : "expires"
    return "\(verb) on \(oneLine(expiry, bytes: 40))"
  }
}
