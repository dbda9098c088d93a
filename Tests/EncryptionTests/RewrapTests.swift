import Foundation
import KeyServices
import Store
import Synchronization
import Testing

@testable import Encryption

struct RewrapTests {
  /// The replicated keyring, and the events that members report.
  private final class Cluster: Sendable {
    let stored: Mutex<StoredKeyring>
    let events: Mutex<[KeyringRewrapper.Event]> = Mutex([])
    /// Errors for the next proposals.
    let failures: Mutex<[StoreError]> = Mutex([])

    var keyring: StoredKeyring { stored.withLock { $0 } }
    var names: [String] { Keyring.masterKeys(of: keyring) }

    init(wrappedBy masters: [MasterKey]) async throws {
      stored = Mutex(try await Keyring(cluster: 7, replacing: nil).wrapped(by: masters))
    }

    /// Starts a member, which makes its first check.
    func member(_ masters: [MasterKey], isLeader: Bool = true) async throws -> KeyringKeeper {
      let rewrapper: KeyringRewrapper = KeyringRewrapper(
        isLeader: { isLeader },
        propose: { next in
          if let error: StoreError = self.failures.withLock({ $0.popLast() }) { throw error }
          try self.stored.withLock { stored in
            guard next.generation == stored.generation + 1 else { throw StoreError.staleEncryption }
            stored = next
          }
        }, report: { event in self.events.withLock { $0.append(event) } })
      let keeper: KeyringKeeper = try KeyringKeeper(
        readSettings: {
          var settings: EncryptionSettings = EncryptionSettings()
          settings.masterKeys = masters
          return settings
        }, stored: { self.keyring }, rewrapper: rewrapper)
      await keeper.checkNow()
      return keeper
    }
  }

  @Test func theLeaderRewrapsOnceAfterAVaultRotation() async throws {
    try await FakeKeyService.run { service in
      let masters: [MasterKey] = [try FakeKeyService.vault()]
      let cluster: Cluster = try await Cluster(wrappedBy: masters)
      let backup: StoredKeyring = cluster.keyring
      let leader: KeyringKeeper = try await cluster.member(masters)
      let follower: KeyringKeeper = try await cluster.member(masters, isLeader: false)
      let value: [UInt8] = try await leader.newest().encrypt([1], for: "/a", .init(after: nil))
      service.state.withLock { $0.latestVersion = 2 }
      await follower.rewrapIfRequested()
      #expect(await follower.wrappings().map(\.pendingVersion) == ["2"])
      #expect(cluster.keyring.generation == 1)
      for _ in 0..<2 { await leader.tick() }
      #expect(cluster.keyring.generation == 2 && leader.rewrapper?.figures.rewraps == 1)
      #expect(await leader.wrappings() == [.init(masterKey: "vault:transit/k", version: "2")])

      service.state.withLock { $0.minimumVersion = 2 }
      let reopened: Keyring = try await cluster.member(masters).newest()
      let item: KeyValue = KeyValue(
        key: "/a", value: value, createRevision: Revision(2), modRevision: Revision(2), version: 1,
        lease: 0)
      #expect(try reopened.decrypt(item) == [1] && reopened.dataKeyCount == 1)
      let error = await #expect(throws: EncryptionError.self) {
        try await Keyring(opening: backup, with: masters)
      }
      #expect(error?.description.contains("min_decryption_version to 1") == true)
    }
  }

  @Test(arguments: [true, false])
  func aRunningMemberRepairsARetiredWrapping(usesVault: Bool) async throws {
    try await FakeKeyService.run { service in
      let master: MasterKey = try usesVault ? FakeKeyService.vault() : FakeKeyService.kms("alias/k")
      let cluster: Cluster = try await Cluster(wrappedBy: [master])
      let follower: KeyringKeeper = try await cluster.member([master], isLeader: false)
      service.state.withLock { state in
        state.latestVersion = 2
        state.minimumVersion = 2
        state.keys["alias/k"] = "two"
        state.disabledKeys = ["one"]
      }
      await follower.checkNow()
      #expect(follower.alarm?.contains("until the cluster has rewrapped") == true)
      await follower.tick()
      #expect(follower.alarm == nil)
      #expect(try await cluster.member([master]).alarm == nil)
    }
  }

  @Test func aMovedAliasOpensAndIsRewrapped() async throws {
    try await FakeKeyService.run { service in
      let masters: [MasterKey] = [try FakeKeyService.kms("alias/k")]
      let cluster: Cluster = try await Cluster(wrappedBy: masters)
      service.state.withLock { $0.keys["alias/k"] = "two" }
      let leader: KeyringKeeper = try await cluster.member(masters)
      #expect(leader.alarm == nil)
      await leader.tick()
      let status: WrappingStatus = WrappingStatus(
        masterKey: "aws-kms:alias/k", version: "one", pendingVersion: "two")
      #expect(cluster.events.withLock { $0 } == [.rewrapped(status, generation: 2)])
      service.state.withLock { $0.disabledKeys = ["one"] }
      #expect(try await cluster.member(masters).alarm == nil)
    }
  }

  @Test(arguments: ["one", "alias/k", "arn:aws:kms:eu-north-1:1:key/one"])
  func anotherNameOfAKMSKeyOpensTheKeyring(name: String) async throws {
    try await FakeKeyService.run { service in
      let first: MasterKey = try FakeKeyService.kms("arn:aws:kms:eu-west-1:1:key/one")
      let cluster: Cluster = try await Cluster(wrappedBy: [first])
      service.state.withLock { $0.outages = ["eu-west-1"] }
      let replica: MasterKey = try FakeKeyService.kms(name, region: "eu-north-1")
      let leader: KeyringKeeper = try await cluster.member([first, replica])
      #expect(leader.alarm == nil)
      for _ in 0..<2 { await leader.tick() }
      #expect(cluster.keyring.generation == 2)
      #expect(try cluster.names == [first.name(), replica.name()].sorted())
    }
  }

  @Test func aMovedMountOpensTheKeyringAndAnotherKeyDoesNot() async throws {
    try await FakeKeyService.run { service in
      let cluster: Cluster = try await Cluster(wrappedBy: [FakeKeyService.vault()])
      service.state.withLock { $0.keys = ["1/moved/k": "one", "1/other/k": "two"] }
      let other: MasterKey = try FakeKeyService.vault("other")
      #expect(try await cluster.member([other]).alarm?.contains("needs vault:transit/k") == true)
      let leader: KeyringKeeper = try await cluster.member([other, FakeKeyService.vault("moved")])
      for _ in 0..<2 { await leader.tick() }
      #expect(cluster.names == ["vault:moved/k", "vault:transit/k"])
      #expect(leader.rewrapper?.figures == .init(rewraps: 1, isPending: true))
      #expect(cluster.events.withLock { $0.count } == 2)
    }
  }

  @Test func anUnrelatedKeyOfTheSameNameNeverReplacesAWrapping() async throws {
    try await FakeKeyService.run { service in
      let masters: [MasterKey] = [try FakeKeyService.vault()]
      let cluster: Cluster = try await Cluster(wrappedBy: masters)
      let leader: KeyringKeeper = try await cluster.member(masters)
      service.state.withLock { $0.keys["1/transit/k"] = "two" }
      for _ in 0..<2 { await leader.tick() }
      #expect(cluster.keyring.generation == 1)
      #expect(leader.alarm?.contains("is not the key that wrapped") == true)
    }
  }

  @Test func keysOfTheSameNameInTwoServersEachOpenTheKeyring() async throws {
    try await FakeKeyService.run { service in
      service.state.withLock { $0.keys["2/transit/k"] = "two" }
      let masters: [MasterKey] = try [1, 2].map { try FakeKeyService.vault(port: $0) }
      let cluster: Cluster = try await Cluster(wrappedBy: masters)
      #expect(cluster.names == ["vault:transit/k", "vault:transit/k#2"])
      for master in masters { #expect(try await cluster.member([master]).alarm == nil) }
    }
  }

  @Test func aRewrapThatIsAppliedAfterATimeoutIsReported() async throws {
    try await FakeKeyService.run { service in
      let masters: [MasterKey] = [try FakeKeyService.vault()]
      let cluster: Cluster = try await Cluster(wrappedBy: masters)
      let rewrapper: KeyringRewrapper = KeyringRewrapper(
        isLeader: { true },
        propose: { next in
          cluster.stored.withLock { $0 = next }
          throw CancellationError()
        }, report: { _ in })
      service.state.withLock { $0.latestVersion = 2 }
      for isDone in [false, true] {
        let keyring: Keyring = try await Keyring(opening: cluster.keyring, with: masters)
        #expect(
          await rewrapper.rewrap(keyring, stored: cluster.keyring, with: masters, scope: .all)
            == isDone)
      }
      #expect(cluster.keyring.generation == 2 && rewrapper.figures == .init(rewraps: 1))
    }
  }

  @Test func aFailedProposalIsRetriedAndAnotherMemberKeepsItsGracePeriod() async throws {
    try await FakeKeyService.run { service in
      service.state.withLock { $0.keys["2/transit/k"] = "one" }
      let cluster: Cluster = try await Cluster(wrappedBy: [FakeKeyService.vault()])
      let leader: KeyringKeeper = try await cluster.member([FakeKeyService.vault()])
      let cutOff: KeyringKeeper = try await cluster.member(
        [FakeKeyService.vault(port: 2)], isLeader: false)
      service.state.withLock { state in
        state.latestVersion = 2
        state.outages = ["2"]
      }
      cluster.failures.withLock { $0 = [.staleEncryption] }
      await leader.rewrapIfRequested()
      #expect(leader.rewrapper?.figures == .init(rewraps: 0, isPending: true))
      await leader.rewrapIfRequested()
      #expect(leader.rewrapper?.figures == .init(rewraps: 1, isPending: false))
      #expect(try await cutOff.newest().generation == 2)
      #expect(cutOff.alarm != nil)
    }
  }
}

extension KeyringKeeper {
  /// Does what `run` does when a check is due.
  fileprivate func tick() async {
    requestRewrap()
    await rewrapIfRequested()
    await checkNow()
  }
}
