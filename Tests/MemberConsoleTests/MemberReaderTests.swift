import BinaryCoding
import Foundation
import Records
import TestSupport
import Testing

@testable import Console
@testable import MemberConsole
@testable import Store

@Suite(.onSeparateThreads) struct MemberReaderTests {
  /// Each revision of a random history is compared with a dictionary, for a user who may read a part.
  @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func aViewerSeesWhatAModelHas(
    seed: UInt64
  )
    async throws
  {
    let folder = FileManager.default.temporaryDirectory.path + "/" + UUID().uuidString
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let store = try KeyValueStore(directory: folder, cluster: 1)
    func apply(_ action: Command.Action) throws {
      let index = store.current.appliedIndex + 1
      let command = Command(
        request: RequestID(member: 1, number: index), caller: .cluster, action: action)
      _ = try store.apply([LogCommand(index: index, term: 1, payload: command.encoded())])
    }
    for change: AuthChange in [
      .addUser(.root, passwordHash: nil), .giveRole(.root, to: .root),
      .addUser("u", passwordHash: nil), .addRole("r"),
      .grant(Permission(.read, .prefix("/a/")), to: "r"),
      .grant(Permission(.read, .single("/c/1")), to: "r"),
      .giveRole("r", to: "u"), .enable,
    ] { try apply(.auth(change)) }
    let names = ["/a", "/a/", "/a/1", "/a/10", "/a/x/1", "/a/x/2", "/b/1", "/c/1", "/c/10"]
    var (random, model, models) = (
      SeededRandomNumbers(seed: seed), [String: String](), [Int64: [String: String]]()
    )
    for _ in 0..<40 {
      let name = try #require(names.randomElement(using: &random))
      model[name] = ["One", "two", nil].randomElement(using: &random) ?? nil
      try apply(
        model[name].map { .put(PutRequest(Key(name), .set(Array($0.utf8)))) }
          ?? .delete(DeleteRequest(.single(Key(name)))))
      models[store.current.revision.rawValue] = model.filter {
        $0.key.hasPrefix("/a/") || $0.key == "/c/1"
      }
    }
    let view = try StoreView(of: store, for: .user("u", provenAt: store.auth.version.revision))
    #expect(throws: StoreError.self) {
      try view.count(in: .prefix("/"), at: view.position.revision)
    }
    let own: MemberReader = MemberReader(
      view: try StoreView(of: store, for: .cluster), logins: nil, isEncrypted: { _ in false })
    let viewer = Viewer(
      MemberReader(view: view, logins: nil, isEncrypted: { _ in false }), Ledger(),
      RecordReader(own), [:])
    for (at, state) in models {
      #expect(try await viewer.blame(Query("at=\(at)")).rows.map(\.path) == state.keys.sorted())
      #expect(
        try await viewer.level(Query("under=/&at=\(at)")).rows.reduce(0) { $0 + ($1.keys ?? 1) }
          == state.count)
      #expect(
        try await viewer.search(Query("q=oNE&at=\(at)")).keys.map(\.path)
          == names.filter { state[$0] == "One" })
      for (other, second) in models where other != at + 1 {
        let rows = try await viewer.changes(Query("from=\(at)&to=\(other)")).rows
        #expect(rows?.map(\.key) == names.filter { state[$0] != second[$0] })
      }
    }
  }
}
