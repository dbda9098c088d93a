import Administration
import ConfigModel
import ConfigSyncClient
import Testing

struct SourceRolesTests {
  private func permissions(of role: String, in roles: SourceRoles) throws -> [ClientPermission] {
    try #require(roles.grants().first { $0.role == role }).permissions
  }

  private func prefix(_ text: String) -> ClientRange { .prefix(Array(text.utf8)) }

  @Test func aReconcilerWritesOnlyItsOwnSource() throws {
    let roles: SourceRoles = SourceRoles(source: "shop", prefix: "/shop/")
    let expected: [ClientPermission] = [
      ClientPermission(.readwrite, prefix("/shop/")),
      ClientPermission(.readwrite, prefix("/.configsync/sources/shop/")),
      ClientPermission(.readwrite, prefix(".type:/shop/")),
      ClientPermission(.readwrite, prefix(".candidate:/shop/")),
      ClientPermission(.readwrite, .key(Array("/shop".utf8))),
      ClientPermission(.read, prefix("/.configsync/sources/")),
      ClientPermission(.read, prefix("/.configsync/removed/")),
      ClientPermission(.readwrite, prefix("/.configsync/consumers/shop/")),
    ]
    #expect(try permissions(of: "reconciler-shop", in: roles) == expected)
  }

  @Test func anOperatorWritesOnlyControlRecordsAndNoCandidate() throws {
    let roles: SourceRoles = SourceRoles(source: "shop", prefix: "/")
    let written: [String] = try permissions(of: "operator-shop", in: roles)
      .filter { $0.kind != .read }.map { String(decoding: $0.key, as: UTF8.self) }
    #expect(
      written == [
        "/.configsync/sources/shop/suspension", "/.configsync/sources/shop/rejected/",
        "/.configsync/sources/shop/ring", "/.configsync/sources/shop/rollout",
        "/.configsync/sources/shop/decision",
      ])
  }

  @Test func onCallUsersAndRelaysGetAllTheirRoles() throws {
    var roles = SourceRoles(source: "shop", prefix: "/shop/")
    roles.onCall = ["cy"]
    roles.relay = ["edge=/shop/a/", "edge=/shop/b/"]
    let assigned: [String] = roles.grants().filter { !$0.users.isEmpty }
      .map { "\($0.role): \($0.users.joined(separator: " "))" }
    #expect(
      assigned == [
        "root: root", "operator-shop: cy", "consumer-/shop/a/: edge", "consumer-/shop/b/: edge",
        "emergency-shop: cy", "configsync-relay: edge",
      ])
    let written: [String] = try permissions(of: "emergency-shop", in: roles).map {
      String(decoding: $0.key, as: UTF8.self)
    }
    #expect(
      written == [
        "/shop/", "/.configsync/sources/shop/", ".type:/shop/", ".candidate:/shop/", "/shop",
      ])
  }

  @Test func usersOfOnePrefixShareARole() throws {
    var roles: SourceRoles = SourceRoles(source: "shop", prefix: "/")
    roles.admin = ["ada"]
    roles.reader = ["web=/b/", "CN=/api=/a/", "batch=/b/"]
    roles.consumer = ["cart=/a/"]
    let assigned: [String] = roles.grants().filter { !$0.users.isEmpty }
      .map { "\($0.role): \($0.users.joined(separator: " "))" }
    #expect(
      assigned == [
        "root: root ada", "reader-/a/: CN=/api", "reader-/b/: web batch", "consumer-/a/: cart",
      ])
    #expect(
      try permissions(of: "reader-/a/", in: roles) == [
        .init(.read, prefix("/a/")), .init(.read, prefix(".type:/a/")),
        .init(.read, prefix(".candidate:/a/")),
      ])
    #expect(
      try permissions(of: "consumer-/a/", in: roles).map(\.kind) == [.read, .read, .read, .write])
  }
}
