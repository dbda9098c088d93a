import Logging
package import Raft
import RaftLog

/// The files in a data directory that hold the durable part of an `Admission`.
///
/// A pending directory has `identity.pending` instead of `identity`.
/// A refused directory has the file `refused`, with the reason.
struct AdmissionFiles: Sendable {
  let configuration: ClusterConfiguration
  let disk: any Disk

  private var directory: String { configuration.dataDirectory }
  private var identity: DirectoryIdentity {
    DirectoryIdentity(
      ids: LogIdentity(cluster: configuration.clusterID, member: configuration.id),
      name: configuration.name)
  }

  /// Returns the directory's admission, and creates the files of a new directory.
  ///
  /// - Parameter newID: the directory's id, if it has none yet.
  /// - Throws: `StartError` if the directory was refused; `LogError`.
  func open(log: RaftRecovery, newID: DirectoryID, logger: Logger) throws -> Admission {
    if let reason = try disk.text(of: StartError.refusalFile, in: directory) {
      throw StartError(reason)
    }
    // Only an admitted member writes to its log.
    let isAdmitted: Bool =
      try DirectoryIdentity.read(in: directory, disk: disk) != nil || !log.isBlank
    let stored: DirectoryRegistry? = try readRegistry(logger: logger)
    let admission = Admission(
      own: configuration.id,
      registry: stored
        ?? DirectoryRegistry(origin: .cluster, directories: [configuration.id: newID]),
      standing: isAdmitted ? .admitted : .pending, founders: log.membership.membership.voters,
      contacts: configuration.contacts.map(\.id), rule: configuration.bootstrapRule,
      retryTicks: configuration.electionTicks)
    if !isAdmitted, admission.registry != stored { try save(admission.registry) }
    try identity.keep(
      in: directory, disk: disk, as: admission.standing == .pending ? .pending : .admitted)
    return admission
  }

  /// Makes durable what has changed between two states of an admission.
  func save(_ admission: Admission, previous: Admission) throws(LogError) {
    if admission.registry != previous.registry { try save(admission.registry) }
    guard admission.standing != previous.standing else { return }
    switch admission.standing {
    case .pending: break
    case .admitted: try identity.keep(in: directory, disk: disk)
    case .refused:
      try disk.replace(
        StartError.refusalFile, in: directory, with: refusal(of: previous).description)
    }
  }

  /// Returns the error for a directory that a witness has refused in this state.
  func refusal(of admission: Admission) -> StartError {
    admission.standing == .pending
      ? .lostData(name: configuration.name, id: configuration.id, directory: directory)
      : .secondCluster(name: configuration.name, directory: directory)
  }

  private func save(_ registry: DirectoryRegistry) throws(LogError) {
    try registry.write(in: directory, disk: disk)
  }

  /// Returns nil for a corrupt registry. The member's own log is intact, and it still
  /// knows from the replicated state which members have started.
  private func readRegistry(logger: Logger) throws(LogError) -> DirectoryRegistry? {
    do throws(LogError) {
      return try DirectoryRegistry.read(in: directory, disk: disk)
    } catch .damaged(let path, _, _) {
      logger.error("ignoring a corrupt registry of data directories", metadata: ["file": "\(path)"])
      return nil
    }
  }
}

extension RaftRecovery {
  /// True if the log is as a first start leaves it: empty, or right behind a restored snapshot.
  var isBlank: Bool {
    entries.isEmpty && lost == nil && base.index <= LogIndex(1) && hardState.term == base.term
      && hardState.vote == nil
  }
}

extension StartError {
  /// Name of the file in which a refused data directory keeps this error for later starts.
  package static let refusalFile: String = "refused"

  /// Returns the error for a member that has started before with another data directory.
  package static func lostData(name: String, id: MemberID, directory: String) -> StartError {
    StartError(
      "member '\(name)' (\(id)) has run before, but its data is not in \(directory). It must not "
        + "vote under its old identity, because acknowledged writes could be lost. If the data "
        + "still exists, check --data-dir and the mount. If it is lost, run 'configsync member "
        + "recover \(name)' against the other members, then start this member again. "
        + "A backup can't be restored into one member of a running cluster")
  }

  /// Returns the error for a member that has bootstrapped a cluster which already existed.
  static func secondCluster(name: String, directory: String) -> StartError {
    StartError(
      "member '\(name)' bootstrapped a new cluster in \(directory), but another member belongs to "
        + "an earlier cluster with the same id, in which '\(name)' had other data. The two must "
        + "not be mixed. To rejoin the earlier cluster, move \(directory) away (it has the writes "
        + "since the bootstrap) and run 'configsync member recover \(name)' against that cluster (once), "
        + "or use --force-new-cluster on a survivor if it has no quorum. To keep the new cluster, "
        + "stop the earlier one permanently and delete \(directory)/\(StartError.refusalFile)")
  }
}
