import Cluster
import Encryption
import Logging
import MetricsText
import Store

extension KeyringKeeper {
  /// Creates the keeper of a member, which logs when its alarm begins and ends.
  convenience init(of member: ClusterMember, _ options: ServerOptions, logger: Logger) throws {
    try self.init(
      readSettings: options.encryption, stored: { member.store.keyring },
      alarmChanged: { alarm in
        guard let alarm else { return logger.notice("the master key is available again") }
        logger.error(
          "alarm MASTERKEY: the master key can't be used", metadata: ["error": "\(alarm)"])
      })
  }

  var metricsText: String {
    MetricFamily(
      "configsync_master_key_alarm", .gauge, "1 while this member can't use its master key.",
      alarm == nil ? 0 : 1
    ).text
  }
}
