public import RecordModel

/// A key that differs from the commit that the store holds.
///
/// The record of access.yaml (`ReservedKeys.access`) stands for the users and roles: they differ from
/// it.
public struct DriftedKey: Hashable, Sendable {
  public var path: ConfigPath
  /// The revision of the other client's change; nil if the key was deleted, or stands for the users
  /// and roles.
  public var revision: Int64?

  /// The difference for people.
  public var change: String {
    if path.isReserved { return "users and roles differ from access.yaml" }
    return revision.map { "changed at revision \($0)" } ?? "deleted"
  }
}

/// Keys that other clients had changed, by the reconciler's reaction.
public struct DriftReport: Hashable, Sendable {
  /// Keys that were restored, and the revisions that did so.
  public var corrected: [DriftedKey] = []
  public var revisions: [Int64] = []
  /// Keys whose secrets were written again though no client had changed them (`CorrectionRecord.isRefresh`), and
  /// the revisions that did so.
  public var refreshed: [ConfigPath] = []
  public var refreshes: [Int64] = []
  /// Keys that were left as they are because the mode is `report`, or because their secrets do not open.
  public var reported: [DriftedKey] = []
  /// Keys that were left as they are because another client changed them again after each
  /// correction.
  public var contested: [DriftedKey] = []
  /// Changes of what users may do, by which users and roles agree with access.yaml again, or would.
  public var access: [AccessDifference] = []
  /// The changes of users and roles that the reconciler has made to that end, for people.
  public var restoredAccess: [String] = []

  /// A description of the keys that still differ; nil if there are none.
  var openMessage: String? {
    if !contested.isEmpty {
      return
        "\(DriftReport.list(contested)): changed again after \(DriftCorrector.mostAnHour) "
        + "drift corrections within an hour; correction is paused until an hour after the "
        + "first one"
    }
    return reported.isEmpty ? nil : "modified outside Git: \(DriftReport.list(reported))"
  }

  private static func list(_ keys: [DriftedKey]) -> String {
    shortList(
      of: keys.map { key in "\(key.path) (\(key.revision.map { "revision \($0)" } ?? key.change))" }
    )
  }
}
