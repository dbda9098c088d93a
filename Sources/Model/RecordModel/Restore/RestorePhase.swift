package import ConfigModel

/// The progress of a source after its store was restored. The reconciler, operators' commands, health and consumers
/// all go by this value.
package enum RestorePhase: Hashable, Sendable {
  /// All of the source's records are from the backup.
  case unrecorded
  /// The restore is on record, and the source has not caught up.
  case waiting
  /// As `waiting`, but an operator has told consumers to take the backup's values.
  case servingBackup

  /// - Parameters:
  ///   - head: the latest record of a commit or an amendment.
  ///   - baseRevision: the latest revision at which the keys were those of the head alone.
  /// - Returns: nil unless the source may lack commits that were live.
  package init?(
    in origin: StoreOrigin, head: CommitRecord?, headRevision: Int64, baseRevision: Int64,
    decision: SuspensionRecord?, decisionRevision: Int64
  ) {
    guard headRevision > 0 else { return nil }
    let cluster: String? = decisionRevision > headRevision ? decision?.cluster : head?.cluster
    let hasMoved: Bool =
      cluster != nil && origin.recordedCluster != nil && cluster != origin.recordedCluster
    if hasMoved || origin.restoredRevision ?? 0 >= max(headRevision, decisionRevision) {
      self = .unrecorded
    } else if let decision, decision.isAfterRestore == true, decisionRevision > baseRevision {
      self = decision.servesBackup == true ? .servingBackup : .waiting
    } else if head?.holdsConsumers == true, headRevision > decisionRevision {
      self = .waiting
    } else {
      return nil
    }
  }

  package var holdsConsumers: Bool { self != .servingBackup }
}

extension StoreOrigin {
  /// The value of `cluster` in new records.
  package var recordedCluster: String? { etcdCluster.map { String($0, radix: 16) } }
}

extension SuspensionRecord {
  /// The files that a reconciler saw live before a restore, and their revision in the lost history.
  package struct LastLive: Hashable, Sendable, Codable {
    package let commit: CommitID
    package let revision: Int64
    private let rollbacks: [LiveFiles.Rollback]?

    package init(_ files: LiveFiles, revision: Int64) {
      commit = files.commit
      rollbacks = files.isAhead ? files.rollbacks : nil
      self.revision = revision
    }

    package var files: LiveFiles { (rollbacks ?? []).reduce(LiveFiles(commit)) { $0.adding($1) } }
  }

  /// Takes over the facts about an unfinished restore from the record that this one replaces.
  package mutating func carry(
    _ phase: RestorePhase?, from previous: SuspensionRecord?, in origin: StoreOrigin
  ) {
    cluster = origin.recordedCluster
    isAfterRestore = phase == nil ? nil : true
    servesBackup = phase == .servingBackup ? true : nil
    lastLive = phase == nil || phase == .unrecorded ? nil : previous?.lastLive
  }
}
