import RecordModel
import Records
import Testing

@testable import Reconciler

/// The cases of authorship that `TeamModelTests` does not generate.
struct ProvenanceTests {
  private let target = ModelTarget()

  private func authors(of keys: [String], after source: ScriptedSource) async throws -> [String?] {
    _ = try await reconciler(source, target).run(ReconcileOptions())
    let records = RecordReader(target)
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

  @Test func fixingALayerTakesNoCreditForItsOtherValues() async throws {
    var source = ScriptedSource()
    var files: [String: String] = [
      "configsync.yaml": "apiVersion: configsync/v1\nlayers: {prod: [base]}", "base/a.yaml": "x: 1",
      "prod/a.yaml": "x: 2",
    ]
    _ = source.commit(files, by: "first@b")
    _ = try await authors(of: [], after: source)
    for (author, text) in [("author@b", "x: 3\ny: [1"), ("fixer@b", "x: 3\ny: [1]")] {
      files["prod/a.yaml"] = text
      _ = source.commit(files, by: author)
    }
    #expect(
      try await authors(of: ["/prod/a/x", "/prod/a/y"], after: source) == ["author@b", "fixer@b"])
  }

  @Test func aReferenceFollowsAnEditOfAFileThatDidNotParse() async throws {
    var source = ScriptedSource()
    var files: [String: String] = ["a.yaml": "host: old\nurl: ${/a/host}:80\n"]
    _ = source.commit(files, by: "first@b")
    _ = try await authors(of: [], after: source)
    for (author, host, typo) in [
      ("typo@b", "old", "x: [\n"), ("author@b", "new", "x: [\n"), ("fixer@b", "new", ""),
    ] {
      files["a.yaml"] = "host: \(host)\nurl: ${/a/host}:80\n" + typo
      _ = source.commit(files, by: author)
    }
    #expect(
      try await authors(of: ["/a/host", "/a/url"], after: source) == ["author@b", "author@b"])
  }

  @Test func aTypoDoesNotHideWhoAddedAKeyToAnotherFile() async throws {
    var source = ScriptedSource()
    var files: [String: String] = ["a.yaml": "host: one\nurl: ${/a/host}\n", "b.yaml": "x: 1\n"]
    _ = source.commit(files, by: "first@b")
    _ = try await authors(of: [], after: source)
    // No valid commit has this host, so the file can't be compiled without its faulty lines.
    files["a.yaml"] = "host: two\nurl: ${/a/host}\ntypo: [\n"
    _ = source.commit(files, by: "typo@b")
    files["b.yaml"] = "x: 1\nz: 2\n"
    _ = source.commit(files, by: "author@b")
    files["a.yaml"] = "host: one\nurl: ${/a/host}\n"
    _ = source.commit(files, by: "fixer@b")
    #expect(try await authors(of: ["/b/z"], after: source) == ["author@b"])
  }

  @Test func aRevisionListsTheRefusedCommitsThatItCarries() async throws {
    var source = ScriptedSource()
    var files: [String: String] = ["a.yaml": "admins: [ann]\nx: 1"]
    func commit(_ file: String, _ text: String, by author: String) -> CommitID {
      files[file] = text
      return source.commit(files, by: author)
    }
    _ = commit("b.yaml", "y: 1", by: "ann@b")
    _ = try await authors(of: [], after: source)
    let waiting: [CommitID] = [
      commit("b.yaml", "y: [", by: "typo@b"),
      commit("a.yaml", "admins: [ann, bob]\nx: 1", by: "bob@b"),
      commit("a.yaml", "admins: [ann, bob]\nx: 2", by: "overruled@b"),
      commit("a.yaml", "admins: [ann, bob, cy]\nx: 3", by: "cy@b"),
    ]
    let repair: CommitID = commit("b.yaml", "y: 2", by: "ann@b")
    #expect(try await authors(of: ["/a/admins"], after: source) == ["cy@b"])
    let records = RecordReader(target)
    let applied: AppliedCommit = try #require(await records.commit(repair, of: "default"))
    let included: [IncludedCommit] = try #require(applied.record.includes)
    #expect(included.map(\.facts.commit) == waiting)
    #expect(included.map(\.keys) == [[], ["/a/admins"], [], ["/a/admins", "/a/x"]])
    var fates: [SourceOutcome] = []
    for commit in waiting {
      fates.append(try await records.outcome(of: commit.text, in: "default"))
    }
    let live: SourceOutcome = .live(revision: applied.revision)
    #expect(fates == [.refused, live, .refused, live])
    let entries: [Int64: AuditEntry] = try await records.entries(at: [applied.revision])
    #expect(
      ["bob@", "overruled@"].map { entries[applied.revision]?.involves($0) } == [true, false])
    let origins: [ChangeOrigin] = try await records.origins(
      of: [KeyVersion(key: Array("/a/admins".utf8), revision: applied.revision)], among: entries)
    #expect(origins.flatMap(\.otherEditors).map(\.author.email) == ["bob@b"])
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
