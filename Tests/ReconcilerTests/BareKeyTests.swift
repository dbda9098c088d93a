import RecordModel
import Testing

@testable import Reconciler

/// Keys without a leading slash, as Traefik's provider for etcd reads them.
struct BareKeyTests {
  private static let settings = "apiVersion: configsync/v1\nname: proxy\nprefix: ''\n"

  @Test func aSourceOfBareKeysLivesBesideOneAtTheRoot() async throws {
    var slashed = ScriptedSource()
    var bare = ScriptedSource()
    let target = ModelTarget()
    _ = slashed.commit(["a.yaml": "x: 1\n"])
    _ = try await reconciler(slashed, target).run(ReconcileOptions())
    _ = bare.commit(["configsync.yaml": BareKeyTests.settings, "traefik/http.yaml": "a: 1\nb: 2\n"])
    _ = try await reconciler(bare, target).run(ReconcileOptions(name: "proxy"))
    #expect(target.content == ["/a/x": "1", "traefik/http/a": "1", "traefik/http/b": "2"])
    _ = bare.commit(["configsync.yaml": BareKeyTests.settings, "traefik/http.yaml": "a: 3\n"])
    let report = try await reconciler(bare, target).run(ReconcileOptions())
    #expect(report.applied == 1)
    #expect(target.content == ["/a/x": "1", "traefik/http/a": "3"], "only its own key is deleted")
    let again = try await reconciler(bare, target).run(ReconcileOptions())
    #expect(again.applied == 0)
  }

  @Test func changesByHandAreFoundAndPutBack() async throws {
    var source = ScriptedSource()
    let target = ModelTarget()
    _ = source.commit(["configsync.yaml": BareKeyTests.settings, "traefik/http.yaml": "a: 1\n"])
    _ = try await reconciler(source, target).run(ReconcileOptions())
    target.put("traefik/http/a", "2")
    let report = try await reconciler(source, target).run(ReconcileOptions(drift: .correct))
    #expect(report.drift.corrected.map(\.path.text) == ["traefik/http/a"])
    #expect(target.content == ["traefik/http/a": "1"])
  }

  @Test func aSecondSourceOfBareKeysOverlaps() async throws {
    let target = ModelTarget()
    for name in ["one", "two"] {
      var source = ScriptedSource()
      let settings = "apiVersion: configsync/v1\nname: \(name)\nprefix: ''\n"
      _ = source.commit(["configsync.yaml": settings, "\(name)/a.yaml": "x: 1\n"])
      let run = { try await reconciler(source, target).run(ReconcileOptions(name: name)) }
      if name == "one" {
        _ = try await run()
      } else {
        await #expect(throws: ReconcileError.self) { _ = try await run() }
      }
    }
    #expect(target.content == ["one/a/x": "1"])
  }
}
