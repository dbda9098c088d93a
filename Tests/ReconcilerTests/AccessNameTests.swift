import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Tests of groups, grants without secrets and lockouts in the reconciliation of access.yaml.
struct AccessNameTests {
  private func file(_ grant: String = "", members: String) -> [String: String] {
    [
      "a.yaml": "x: 1\n",
      "access.yaml": """
      apiVersion: configsync/v1
      roles: {pay: [{prefix: /pay/, access: readwrite\(grant)}]}
      bindings: [{role: pay, \(members)}]
      """,
    ]
  }

  @Test func groupsAndGrantsWithoutSecretsHaveReservedNames() async throws {
    var source = ScriptedSource()
    let target = ModelTarget()
    _ = source.commit(file(", secrets: false", members: "groups: [oidc:On Call]"))
    let plan = try await reconciler(source, target).plan(ReconcileOptions())
    #expect(
      plan.access?.map(\.text) == [
        "group oidc:On Call gains /pay/ without secrets (read)",
        "group oidc:On Call gains /pay/ (write)",
      ])
    _ = try await reconciler(source, target).run(ReconcileOptions())
    let stored: StoredAccess = target.state.withLock(\.access)
    #expect(stored.members["pay"] == ["configsync:group:oidc:On Call"])
    #expect(
      stored.roles["pay"] == [
        KeySpan(prefix: "/pay/".utf8): .write, KeySpan(prefix: ".nosecrets:/pay/".utf8): .read,
        KeySpan(prefix: ".type:/pay/".utf8): .read,
        KeySpan(prefix: ".nosecrets:.candidate:/pay/".utf8): .read,
      ])
  }

  @Test func aLockedUserGetsNoRoleUntilTheLockoutEnds() async throws {
    var source = ScriptedSource()
    let target = ModelTarget()
    func run() async throws -> [String] {
      try await reconciler(source, target).run(ReconcileOptions()).drift.restoredAccess
    }
    _ = source.commit(file(members: "identities: [ada, bob]"))
    _ = try await run()
    target.state.withLock { state in
      state.access.apply(.addRole(AccessNames.lock + "bob"))
      state.access.apply(.takeRole("pay", from: "bob"))
    }
    #expect(try await run() == [])
    for members in ["[bob]", "[cy]", "[bob, cy]"] {
      _ = source.commit(file(members: "identities: \(members)"))
      _ = try await run()
      #expect(target.state.withLock(\.access).members["pay"]?.contains("bob") == false)
    }
    target.state.withLock { $0.access.apply(.deleteRole(AccessNames.lock + "bob")) }
    #expect(try await run() == ["granted role 'pay' to 'bob'"])
  }

  @Test func onlyChangesThatContradictTheFileConflict() async throws {
    var source = ScriptedSource()
    let target = ModelTarget()
    _ = source.commit(file(members: "identities: [ada]"))
    _ = try await reconciler(source, target).run(ReconcileOptions())
    let managed: ManagedRoles = try await ManagedRoles(of: target)
    let keys: KeySpan = KeySpan(prefix: "/pay/".utf8)
    let harmless: [AccessChange] = [
      .giveRole("pay", to: "ada"), .takeRole("pay", from: "eve"), .deleteRole("other"),
      .grant(keys, .readwrite, to: "pay"), .revoke(KeySpan(prefix: "/x/".utf8), from: "pay"),
    ]
    #expect(harmless.flatMap(managed.conflicts(with:)).isEmpty)
    #expect(managed.conflicts(withDeleting: "eve").isEmpty)
    #expect(managed.conflicts(with: .grant(keys, .read, to: "pay")).map(\.roles) == [["pay"]])
  }
}
