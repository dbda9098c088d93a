package import Cluster
package import Encryption
import Store

/// The alarms that a member reports among the errors of its status, in etcd's format.
package struct StatusAlarms: Sendable {
  private let member: ClusterMember
  private let keeper: KeyringKeeper
  private let options: ServiceOptions

  package init(of member: ClusterMember, keeper: KeyringKeeper, options: ServiceOptions) {
    self.member = member
    self.keeper = keeper
    self.options = options
  }

  /// Returns the replicated alarms of all members, followed by this member's own.
  ///
  /// - Throws: SQLite's error.
  package func errors() throws -> [String] {
    var errors: [String] = try member.store.alarms().map { alarm in
      "memberID:\(alarm.member) alarm:\(alarm.kind == .noSpace ? "NOSPACE" : "CORRUPT") "
    }
    // Anybody may ask for the status, so it does not give the reason, which names files and keys.
    if keeper.alarm != nil {
      errors.append("memberID:\(member.id) alarm:MASTERKEY (see 'configsync secret master status')")
    }
    if options.initialAdmin != nil, !member.store.isAuthEnabled {
      errors.append("memberID:\(member.id) alarm:CLOSED")
    }
    return errors
      + options.expiringCertificates().map { "memberID:\(member.id) alarm:CERTIFICATE (\($0))" }
  }
}
