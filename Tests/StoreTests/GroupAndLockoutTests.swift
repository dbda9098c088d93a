import TestSupport
import Testing

@testable import Store

/// Tests of groups, lockouts and reads without secrets. `AuthTests.secured` has the users and roles.
struct GroupAndLockoutTests {
  private let store: AppliedStore
  private var auth: AuthState { store.store.auth }

  init() throws {
    store = try AuthTests.secured()
    for (group, role) in [("oidc:devs", "team"), ("oidc:all staff", "guest")] {
      try change(.addUser(AuthName(group: group), passwordHash: nil))
      try change(.giveRole(AuthName(role), to: AuthName(group: group)))
    }
  }

  private func change(_ change: AuthChange) throws {
    _ = try store.apply(.auth(change)).result.get()
  }

  private func lock(_ name: AuthName, by caller: Caller = .cluster) throws {
    let edit: AccessEdit = auth.lockout(of: name)
    _ = try store.apply(.publish(Transaction(success: []), edit), for: caller).result.get()
  }

  private func put(_ key: Key, for caller: Caller) throws {
    _ = try store.apply(.put(PutRequest(key, .set([1]))), for: caller).result.get()
  }

  @Test func aCallerHasTheRolesOfItsGroupsAsTheyAreNow() throws {
    let groups: [String] = ["oidc:devs", "unbound", "oidc:all staff", "oidc:devs"]
    let caller: Caller = try #require(auth.caller(named: "oidc:ines", groups: groups))
    #expect(auth.roles(of: caller) == ["guest", "team"])
    try put("b", for: caller)
    try put("y", for: caller)
    #expect(throws: StoreError.auth(.permissionDenied)) { try put("a", for: caller) }
    try change(.takeRole("team", from: AuthName(group: "oidc:devs")))
    #expect(throws: StoreError.auth(.permissionDenied)) { try put("b", for: caller) }
    try lock(AuthName(group: "oidc:all staff"))
    #expect(throws: StoreError.auth(.permissionDenied)) { try put("y", for: caller) }
  }

  @Test func onlyBoundGroupsNeedTheNewEncoding() throws {
    #expect(auth.caller(named: "oidc:ines", groups: ["unbound"]) == nil)
    #expect(auth.caller(named: "ann", groups: ["unbound"]) == AuthTests.caller("ann", in: store))
    let caller: Caller = try #require(auth.caller(named: "ann", groups: ["oidc:devs"]))
    let command = Command(
      request: RequestID(member: 1, number: 2), caller: caller, action: .auth(.enable))
    #expect(try Command(decoding: command.encoded()) == command)
  }

  @Test func noClientCanImpersonateAGroup() {
    let group: AuthName = AuthName(group: "oidc:devs")
    #expect(auth.caller(named: group, groups: []) == nil)
    #expect(throws: StoreError.auth(.permissionDenied)) {
      try auth.rights(of: AuthTests.caller(group, in: store))
    }
  }

  @Test(arguments: ["ann", "oidc:ines"] as [AuthName])
  func aLockoutEndsStreamsAndEarlierProofs(name: AuthName) async throws {
    let before: Caller = try #require(auth.caller(named: name, groups: ["oidc:devs"]))
    let user: AuthState.User? = auth.users[name]
    let hub: WatchHub = WatchHub(store: store.store)
    let streams: [WatchStream] = [hub.openStream(for: before), hub.openStream()]
    try lock(name)
    hub.publish([])
    try #require(hub.streams == 1)
    #expect(try await streams[0].next() == nil)
    let during: Caller = try #require(auth.caller(named: name, groups: ["oidc:devs"]))
    #expect(throws: StoreError.auth(.permissionDenied)) { try auth.rights(of: during) }
    #expect(throws: StoreError.auth(.tokenInvalid)) { try put("b", for: before) }

    try change(.deleteRole(name.lockRole))
    #expect(auth.users[name]?.roles == user?.roles ?? [])
    #expect(auth.users[name]?.passwordHash == user?.passwordHash)
    #expect(throws: StoreError.auth(.tokenInvalid)) { try auth.rights(of: before) }
    try put("b", for: try #require(auth.caller(named: name, groups: ["oidc:devs"])))
  }

  /// A member of release 50f4c3f knows no lockouts, and must apply each command with the same result.
  @Test func applyingACommandIgnoresTheLockRole() throws {
    try lock("ann")
    try put("b", for: AuthTests.caller("ann", in: store))
  }

  @Test func twoAdministratorsCannotLockEachOtherOut() throws {
    for name in ["ann", "bob"] as [AuthName] { try change(.giveRole(.root, to: name)) }
    let (ann, bob) = (AuthTests.caller("ann", in: store), AuthTests.caller("bob", in: store))
    #expect(throws: StoreError.auth(.rootNeeded)) { try lock("ann", by: ann) }
    try lock("bob", by: ann)
    #expect(throws: StoreError.auth(.tokenInvalid)) { try lock("ann", by: bob) }
    #expect(auth.lockedUsers == ["bob"])
  }

  @Test func aReadWithoutSecretsAllowsNoCommandAndNoValueCompare() throws {
    try change(.grant(Permission(.read, .between(".nosecrets:a", ".nosecrets:z")), to: "guest"))
    let ann: Caller = AuthTests.caller("ann", in: store)
    let rights: Rights = try auth.rights(of: ann)
    let read: Store.Operation = .range(RangeQuery(.between("a", "z")))
    func nested(_ target: Compare.Target, of key: Key) -> Store.Operation {
      let inner = Transaction(compares: [Compare(.single(key), target)], success: [read])
      return .transaction(Transaction(success: [], failure: [.transaction(inner)]))
    }
    #expect(rights.allowsOnlyMasked(read))
    #expect(rights.allowsOnlyMasked(nested(.version(1), of: "a")))
    #expect(rights.allowsOnlyMasked(nested(.value([0]), of: "b")))
    #expect(!rights.allowsOnlyMasked(nested(.value([0]), of: "a")))
    #expect(!rights.allowsOnlyMasked(.range(RangeQuery(.from("a")))))
    #expect(!rights.allowsOnlyMasked(.range(RangeQuery(.single("b")))), "it needs no mask")
    let mixed = Transaction(success: [read, .put(PutRequest("b", .set([1])))])
    #expect(!rights.allowsOnlyMasked(.transaction(mixed)))
    #expect(
      try store.apply(.transaction(mixed), for: ann).result == .failure(.auth(.permissionDenied)))
  }
}
