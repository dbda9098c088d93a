import Foundation
import Testing

@testable import Store

/// Members compare their state hashes, so an upgraded member with another hash would be fenced.
struct ReleasedHashTests {
  /// The fixture is from 1a9946b. `UPDATE_FIXTURES=1` creates it if missing, but never rewrites it.
  @Test func theSameCommandsProduceTheReleasedHash() throws {
    let store = try AppliedStore()
    let actions: [Command.Action] = [
      .lease(.grant(id: 5, ttl: 60)), .put(PutRequest("a", .set([1]))),
      .put(PutRequest("b", .set([2]), lease: .set(5))), .delete(DeleteRequest(.single("a"))),
      .auth(.addUser("u", passwordHash: "h")), .auth(.addRole("r")), .auth(.giveRole("r", to: "u")),
      .auth(.grant(Permission(.read, .from("a")), to: "r")),
      .alarm(.raise(Alarm(member: 1, kind: .noSpace))),
    ]
    for action in actions { try store.apply(action) }
    let hash: String = "\(try store.store.stateSnapshot().hash())\n"
    let fixture: URL = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Fixtures/released-hash.txt")
    if ProcessInfo.processInfo.environment["UPDATE_FIXTURES"] == "1",
      !FileManager.default.fileExists(atPath: fixture.path)
    {
      try FileManager.default.createDirectory(
        at: fixture.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(hash.utf8).write(to: fixture)
    }
    #expect(try String(contentsOf: fixture, encoding: .utf8) == hash)
  }
}
