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
  /// The file that was set aside because the flags didn't fit it. It is used again once they do.
  private let previous: ReplicaFile
  /// True if the next save would overwrite keys that the replica lacks.
  private let mustSetAside = Atomic<Bool>(false)
  private let isRevoked = Atomic<Bool>(false)
  private let keeper: ReplicaKeeper
  private let authority: Authority
  private let logger: Logger
  private let state: Mutex<State> = Mutex(State())

  /// - Throws: `RelayError` or `FileProblem` if the directory or the key file can't be used.
  init(
    directory: String, keyFile: String?, keeper: ReplicaKeeper, authority: Authority, logger: Logger
  ) throws {
    file = ReplicaFile(in: directory, keyFile: keyFile)
    previous = ReplicaFile(in: directory, keyFile: keyFile, suffix: ".previous")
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

  /// Deletes the files with the next save.
  func erase() {
    isRevoked.store(true, ordering: .relaxed)
    noteChange()
  }

  /// Gives the follower the saved keys of its prefixes, even if they are only a part.
  func restore(into follower: Follower) {
    guard file.exists || previous.exists else { return }
    let upstream: Upstream = follower.upstream
    do {
      var saved: ReplicaFile.Content = try bestFile(for: upstream.scope)
      let ranges: [KeyRange] = upstream.scope.part(of: saved.ranges)
      guard ranges.contains(where: upstream.scope.overlaps) else {
        throw file.file.problem("has the keys of other prefixes")
      }
      saved.items.removeAll { found in !ranges.contains { $0.contains(found.item.key) } }
      if !upstream.settings.holdsSecrets {
        for index in saved.items.indices where saved.items[index].secret != nil {
          saved.items[index] = ReplicaItem(saved.items[index].item, secret: .withheld)
        }
      }
      let replica = Replica(
        of: ranges, cluster: saved.position.cluster, revision: saved.position.revision,
        items: saved.items, historyBytes: upstream.settings.historyBytes)
      replica.secretsEpoch.store(saved.secretsEpoch, ordering: .releasing)
      authority.restore(saved.permissions)
      follower.replace(with: replica, age: .seconds(max(0, -saved.contact.timeIntervalSinceNow)))
      state.withLock { $0 = State(permissions: authority.savedVersion) }
      logger.info(
        "restored the saved replica",
        metadata: ["revision": "\(replica.revision)", "keys": "\(saved.items.count)"])
    } catch {
      state.withLock { $0.problem = "\(error)" }
      logger.error("the saved replica can't be used", metadata: ["reason": "\(error)"])
    }
  }

  /// Reads the file, or the previous one if the file has no keys of the prefixes or can't be read.
  private func bestFile(for scope: RelayScope) throws -> ReplicaFile.Content {
    let latest = Result { try file.read() }
    let items: [ReplicaItem]? = try? latest.get().items
    let wanted: [KeyRange] = scope.required + scope.optional
    let isWhole: Bool =
      items?.allSatisfy { found in wanted.contains { $0.contains(found.item.key) } } == true
    let own: [KeyRange] = scope.part(of: (try? latest.get().ranges) ?? [])
    guard !own.contains(where: scope.overlaps), let former = try? previous.read(),
      scope.part(of: former.ranges).contains(where: scope.overlaps)
    else {
      mustSetAside.store(!isWhole, ordering: .relaxed)
      return try latest.get()
    }
    return former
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
      try await onFileThread { [self] in
        if isRevoked.load(ordering: .relaxed) {
          for saved in [file, previous] { try saved.remove() }
          isRevoked.store(false, ordering: .relaxed)
        }
        guard let replica else { return }
        if mustSetAside.load(ordering: .relaxed) { try file.move(to: previous) }
        mustSetAside.store(false, ordering: .relaxed)
        let newest: ReplicaState = replica.newest
        try file.write(
          ReplicaFile.Content(
            position: ReplicaFeed.Position(cluster: replica.cluster, revision: newest.revision),
            contact: contact, ranges: replica.ranges, items: newest.items(in: KeyRange(folder: "")),
            permissions: permissions, secretsEpoch: replica.secretsEpoch.load(ordering: .acquiring))
        )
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
