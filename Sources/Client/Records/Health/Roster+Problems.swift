import ConfigModel
package import RecordModel

extension Roster {
  /// Describes an instance that is down. That is no problem of the delivery, but nothing shows that its keys work.
  package var breakdown: String? {
    guard let first: RecentInstance = failed.first else { return nil }
    return
      "\(oneLine(prefix)) (\(oneLine(first.name, bytes: HealthLimits.nameBytes)) has failed, and has not been replaced)"
  }

  /// The problem that instances may still be running with old keys; nil if none has vanished.
  package var problem: HealthProblem? {
    guard let first: RecentInstance = vanished.first else { return nil }
    let others: String = vanished.count > 1 ? " and \(vanished.count - 1) more" : ""
    let route: String =
      first.relay.map { " via relay " + oneLine($0, bytes: HealthLimits.nameBytes) } ?? ""
    return HealthProblem(
      cause: .consumerMissing,
      message:
        "consumer \(oneLine(first.name, bytes: HealthLimits.nameBytes))\(others) of \(oneLine(prefix)) stopped reporting\(route), and may miss commits",
      fix: "check the instance and its network. If it is permanently gone, run: configsync del "
        + Quoting.shell(oneLine(first.key)), prefixes: [prefix])
  }
}
