import ConfigSyncClient
import Foundation
import HostSystem
import Logging
import Store
import Synchronization

/// Restores a relay's replica from its file, and keeps that file current.
final class ReplicaSaver: Sendable {
  private struct State {
    var hasChanged: Bool = false
    var permissions: UInt64 = 0
    var savedAt: ContinuousClock.Instant = .now
    var problem: String?
  }

  private let file: ReplicaFile
  private let keeper: ReplicaKeeper
  private let authority: Authority
  private let logger: Logger
  private let state: Mutex<State> = Mutex(State())

  /// - Throws: `RelayError` or `FileProblem` if the directory or the key file can't be used.
  init(
    directory: String, keyFile: String?, keeper: ReplicaKeeper, authority: Authority, logger: Logger
  ) throws {
    file = ReplicaFile(in: directory, keyFile: keyFile)
    self.keeper = keeper
    self.authority = authority
    self.logger = logger
    try file.file.checkKey()
    do {
      try FileManager.default.createDirectory(
        atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700]
      )
    } catch {
      throw RelayError(
        "can't create \(SecretPath.display(directory)): \(error.localizedDescription)")
    }
  }

  /// True if the last attempt to read or write the file has failed.
  var isFailing: Bool { state.withLock { $0.problem != nil } }

  func noteChange() { state.withLock { $0.hasChanged = true } }

  /// Gives the follower the saved replica, unless the file is missing, corrupt or for other prefixes.
  func restore(into follower: Follower) {
    guard file.exists else { return }
    let upstream: Upstream = follower.upstream
    do {
      let saved: ReplicaFile.Content = try file.read()
      let items: [ReplicaItem] = saved.items.map { found in
        found.secret == nil || upstream.settings.holdsSecrets
          ? found : ReplicaItem(found.item, secret: .withheld)
      }
      let replica: Replica = Replica(
        of: saved.ranges, cluster: saved.position.cluster, revision: saved.position.revision,
        items: items, historyBytes: upstream.settings.historyBytes)
      guard upstream.scope.required.allSatisfy(replica.covers),
        saved.ranges.allSatisfy(upstream.scope.wants)
      else { throw file.file.problem("has the keys of other prefixes") }
      authority.restore(saved.permissions)
      follower.replace(with: replica, age: .seconds(max(0, -saved.contact.timeIntervalSinceNow)))
      state.withLock { $0 = State(permissions: authority.savedVersion) }
      logger.info(
        "restored the saved replica",
        metadata: ["revision": "\(replica.revision)", "keys": "\(items.count)"])
    } catch {
      state.withLock { $0.problem = "\(error)" }
      logger.error("the saved replica can't be used", metadata: ["reason": "\(error)"])
    }
  }

  /// Saves changes until the task is cancelled.
  func run() async {
    while (try? await Task.sleep(for: RelayLimits.tick)) != nil {
      let last: State = state.withLock { $0 }
      let isOld: Bool = last.savedAt.duration(to: .now) > RelayLimits.revisionSavePause
      guard needsSave(after: last) || isOld && keeper.isOnline else { continue }
      await save()
      // The loop notices a cancellation.
      try? await Task.sleep(for: RelayLimits.savePause)
    }
  }

  /// Saves the replica for the last time, if it has changed at all.
  func finish() async {
    let last: State = state.withLock { $0 }
    if needsSave(after: last) || keeper.isOnline { await save() }
  }

  private func needsSave(after last: State) -> Bool {
    last.hasChanged || last.permissions != authority.savedVersion && keeper.served != nil
  }

  private func save() async {
    state.withLock { state in
      state.hasChanged = false
      state.permissions = authority.savedVersion
      state.savedAt = .now
    }
    let replica: Replica? = keeper.served?.replica
    let contact: Date = Date(timeIntervalSinceNow: -Double(keeper.staleness.components.seconds))
    let permissions: [Authority.Saved] = authority.saved
    do {
      try await onFileThread { [file] in
        guard let replica else { return try file.remove() }
        let newest: ReplicaState = replica.newest
        try file.write(
          ReplicaFile.Content(
            position: ReplicaFeed.Position(cluster: replica.cluster, revision: newest.revision),
            contact: contact, ranges: replica.ranges, items: newest.items(in: KeyRange(folder: "")),
            permissions: permissions))
      }
      state.withLock { $0.problem = nil }
    } catch {
      let isNew: Bool = state.withLock { state in
        state.hasChanged = true
        return exchange(&state.problem, with: "\(error)") != "\(error)"
      }
      if isNew { logger.error("the replica can't be saved", metadata: ["reason": "\(error)"]) }
    }
  }
}
