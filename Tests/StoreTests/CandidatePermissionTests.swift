import Testing

@testable import Store

/// Tests that a permission on candidates does not outlive the one on the live keys.
struct CandidatePermissionTests {
  private let role: AuthName = AuthName("team")
  private let live: KeyRange = .prefix(Key("/a/"))
  private let mirror: KeyRange = .prefix(Key(".candidate:/a/"))

  private func narrowing(_ held: Permission, before change: AuthChange) -> AuthChange? {
    var state: AuthState = AuthState(version: .initial)
    state.roles[role] = [held]
    return state.narrowingCandidates(before: change)
  }

  @Test func aRevocationIncludesTheMirror() {
    let held: Permission = Permission(.read, mirror)
    #expect(narrowing(held, before: .revoke(live, from: role)) == .revoke(mirror, from: role))
    #expect(narrowing(held, before: .revoke(.prefix(Key("/b/")), from: role)) == nil)
    let masked: KeyRange = .prefix(Key(".nosecrets:.candidate:/a/"))
    let change: AuthChange = .revoke(.prefix(Key(".nosecrets:/a/")), from: role)
    #expect(narrowing(Permission(.read, masked), before: change) == .revoke(masked, from: role))
  }

  @Test func aNarrowerGrantNarrowsTheMirror() {
    let readOnly: AuthChange = .grant(Permission(.read, live), to: role)
    let writeOnly: AuthChange = .grant(Permission(.write, live), to: role)
    #expect(narrowing(Permission(.read, mirror), before: readOnly) == nil)
    #expect(narrowing(Permission(.read, mirror), before: writeOnly) == .revoke(mirror, from: role))
    #expect(
      narrowing(Permission(.readWrite, mirror), before: readOnly)
        == .grant(Permission(.read, mirror), to: role))
  }
}
