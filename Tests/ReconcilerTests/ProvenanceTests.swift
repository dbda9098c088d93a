import RecordModel
import Records
import Testing

@testable import Reconciler

/// The cases of authorship that `TeamModelTests` does not generate.
struct ProvenanceTests {
  private let target = ModelTarget()

  private func authors(of keys: [String], after source: ScriptedSource) async throws -> [String?] {
    _ = try await reconciler(source, target).run(ReconcileOptions())
    let records = RecordReader(TargetRecords(target: target))
    let versions: [KeyVersion] = try keys.map {
      KeyVersion(
        key: Array($0.utf8), revision: try #require(try target.item(Array($0.utf8))).modRevision)
    }
    return try await records.origins(
      of: versions, among: records.entries(at: Set(versions.map(\.revision)))
    )
    .map(\.contribution?.facts.author.email)
  }

  @Test func aMergeThatBringsBackAnOldValueIsItsAuthor() async throws {
    var source = ScriptedSource()
    let fork: CommitID = source.commit(["a.yaml": "x: 1\ny: 1"], by: "first@b")
    let main: CommitID = source.commit(["a.yaml": "x: 2\ny: 1"], by: "main@b")
    #expect(try await authors(of: ["/a/x", "/a/y"], after: source) == ["main@b", "first@b"])
    let topic: CommitID = source.commit(["a.yaml": "x: 1\ny: 3"], parents: [fork], by: "topic@b")
    _ = source.commit(["a.yaml": "x: 1\ny: 3\nz: 4"], parents: [main, topic], by: "merger@b")
    #expect(
      try await authors(of: ["/a/x", "/a/y", "/a/z"], after: source) == [
        "merger@b", "topic@b", "merger@b",
      ])
  }

  @Test func aLargeGroupIsImpliedAndTwoHugeOnesAreUnknown() async throws {
    let name = String(repeating: "k", count: 900)
    let large: String = (0..<300).map { "\(name)\($0): 1\n" }.joined()
    var source = ScriptedSource()
    var files: [String: String] = [:]
    func add(_ file: String, _ text: String) {
      files[file + ".yaml"] = text
      _ = source.commit(files, by: file + "@b")
    }
    add("a", large)
    add("b", "x: 1")
    #expect(try await authors(of: ["/a/\(name)7", "/b/x"], after: source) == ["a@b", "b@b"])
    add("b", "x: [")
    add("c", large)
    add("d", large)
    add("b", "x: 2")
    #expect(try await authors(of: ["/c/\(name)7", "/b/x"], after: source) == [nil, "b@b"])
  }
}
