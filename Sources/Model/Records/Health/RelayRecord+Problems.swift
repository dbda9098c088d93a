package import RecordModel

extension RelayRecord {
  /// Returns true if the relay is missing, but the rosters show that all of its instances have moved or left.
  func isVacated(by rosters: [Roster]) -> Bool {
    presence == .missing && isAccounted(forBy: rosters)
      && !rosters.filter { mayServe($0.prefix) }.flatMap(\.silent).contains {
        $0.relay != nil && $0.relay == topRelay ?? $0.relay
      }
  }

  /// Returns true if the rosters would name every instance that has gone silent with the relay.
  package func isAccounted(forBy rosters: [Roster]) -> Bool {
    keepsRosters == true && !rosters.contains { $0.isSampled && mayServe($0.prefix) }
  }

  /// Returns the reason why commits may not reach the relay's consumers, now or soon; nil if there is none.
  ///
  /// - Parameter now: seconds since 1970.
  package func problem(now: Int64) -> HealthProblem? {
    let label: String = "relay " + oneLine(name, bytes: HealthLimits.nameBytes)
    if presence == .missing {
      return HealthProblem(
        cause: .relayMissing,
        message: "\(label) has stopped reporting, so its consumers may miss commits",
        fix: "check the relay and its network. If it is permanently gone, "
          + HealthProblem.removalByOthers,
        removableKey: registrationKey, removal: "relay retire " + Quoting.shell(oneLine(name)))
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
