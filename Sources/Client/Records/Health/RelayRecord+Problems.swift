package import RecordModel

extension RelayRecord {
  /// Returns the reason why commits may not reach the relay's consumers, now or soon; nil if there is none.
  ///
  /// - Parameter now: seconds since 1970.
  package func problem(now: Int64) -> HealthProblem? {
    let label: String = "relay " + oneLine(name, bytes: HealthLimits.nameBytes)
    if presence == .missing {
      let key: String = oneLine(registrationKey).replacing("'", with: #"'\''"#)
      return HealthProblem(
        cause: .relayMissing,
        message: "\(label) has stopped reporting, so its consumers may miss commits",
        fix:
          "check the relay and its network. If it is permanently gone, run: configsync del '\(key)'"
      )
    }
    if isStale {
      return HealthProblem(
        cause: .relayStale, message: "\(label) is out of sync, so its consumers miss commits",
        fix: "request its /health for the reason")
    }
    guard let certificateExpiry, CertificateExpiry.isNear(certificateExpiry, now: now) else {
      return nil
    }
    return HealthProblem(
      cause: .relayCertificate,
      message: "the certificate of \(label) \(CertificateExpiry.text(certificateExpiry, now: now))",
      fix: "replace the certificate files; a relay reloads them without a restart")
  }
}
