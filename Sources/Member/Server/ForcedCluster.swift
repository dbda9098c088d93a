import Cluster
import Foundation
import Logging
import Raft
import RaftLog
import Store

/// The new cluster of a member whose former cluster has lost its majority (`--force-new-cluster`).
///
/// The member is its only voter and keeps its keys, history, leases and permissions. The cluster
/// has an id of its own, so that no member of the former one, whose log may differ, can take part
/// in it.
///
/// Folders in the data directory:
/// - `forced.new` is unfinished, and the next attempt makes it anew.
/// - `forced` is complete. Each start moves its parts into place until all are there.
/// - `former-cluster` holds the replaced parts until the operator removes it.
///
/// The file `was-forced` keeps a forgotten flag from splitting the cluster once it has grown again.
struct ForcedCluster {
  private static let parts = ["identity", "log", "state", DirectoryRegistry.file]

  let options: ServerOptions
  let logger: Logger

  private var directory: String { options.dataDirectory }
  private var unfinished: String { directory + "/forced.new" }
  private var complete: String { directory + "/forced" }
  private var former: String { directory + "/former-cluster" }
  private var marker: String { directory + "/was-forced" }

  /// Makes the new cluster if the options ask for it, and finishes one that a crash has
  /// interrupted.
  ///
  /// - Throws: `OptionsError`, `StartError`, `LogError`, or the error of a file operation. The
  ///   member's data are unchanged then, or `forced` is complete.
  func prepare() throws {
    guard options.forceNewCluster || exists(complete) else { return }
    let hold = try FileDisk().lock(directory: directory)
    defer { withExtendedLifetime(hold) {} }
    if !exists(complete) {
      guard let known = try DirectoryIdentity.read(in: directory) else {
        logger.notice("--force-new-cluster has no effect: no member has used this data directory")
        return
      }
      guard try make(from: known) else { return }
    }
    try takePlace()
    logger.warning(
      """
      this member has started a new single-member cluster; never restart a member of the previous \
      cluster
      """,
      metadata: ["former data": "\(former)"])
  }

  /// Makes the new cluster in `forced`.
  ///
  /// - Returns: false if there is no need, because the member is the only voter already.
  private func make(from known: DirectoryIdentity) throws -> Bool {
    let files = FileManager.default
    if exists(unfinished) { try files.removeItem(atPath: unfinished) }
    defer { try? files.removeItem(atPath: unfinished) }
    let copy = unfinished + "/copy"
    try files.createDirectory(
      atPath: copy, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    for part in ForcedCluster.parts where exists(directory + "/" + part) {
      try files.copyItem(atPath: directory + "/" + part, toPath: copy + "/" + part)
    }
    let database = unfinished + "/state.db"
    let uncertain: Int
    switch try StoppedMember(directory: copy, identity: known).writeState(to: database) {
    case .votesAlone:
      logger.notice(
        "--force-new-cluster has no effect: this member is already the only voter. Remove the flag")
      return false
    case .written(let count): uncertain = count
    }
    let traces: [String] = [former, marker].filter(exists)
    guard traces.isEmpty else {
      throw OptionsError(
        "members were added since an earlier --force-new-cluster. Nothing was changed. Start without the flag; "
          + "or, if they have lost their quorum too, first move away \(traces.joined(separator: " and "))"
      )
    }
    try begin(with: database, as: known)
    try files.removeItem(atPath: copy)
    try KeyValueStore.moveDurably(unfinished, to: complete)
    logger.notice(
      "applied the entire log to the new cluster",
      metadata: ["entries not known to be committed": "\(uncertain)"])
    return true
  }

  /// Makes the log, state and identity of the new cluster's only member.
  private func begin(with database: String, as known: DirectoryIdentity) throws {
    let own = try options.statedMembers().own
    let configuration = ClusterConfiguration(
      clusterID: .random(in: 1...(.max)), id: known.ids.member,
      founders: [Peer(id: known.ids.member, name: known.name, urls: own.urls)],
      clientURLs: options.advertisedClientURLs, dataDirectory: unfinished)
    try KeyValueStore.restoreSnapshot(
      database, into: unfinished + "/state", cluster: configuration.clusterID)
    // Opening a member writes all that it needs to start, even if it does not run.
    _ = try ClusterMember(configuration, logger: logger, failStop: { _ in })
  }

  /// Moves each part of the new cluster to its place. A part that is missing in `forced` was moved
  /// before.
  private func takePlace() throws {
    try FileManager.default.createDirectory(
      atPath: former, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try Data().write(to: URL(fileURLWithPath: marker))
    for part in ForcedCluster.parts where exists(complete + "/" + part) {
      let place = directory + "/" + part
      if exists(place) { try KeyValueStore.moveDurably(place, to: former + "/" + part) }
      try KeyValueStore.moveDurably(complete + "/" + part, to: place)
    }
    try FileManager.default.removeItem(atPath: complete)
  }

  private func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }
}
