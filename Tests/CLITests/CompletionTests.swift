import Records
import Testing

@testable import configsync

struct CompletionTests {
  private func request(_ line: String) throws -> CompletionRequest {
    try CompletionRequest(words: Array(ShellLine(line.unicodeScalars).words.dropFirst()))
  }

  @Test(arguments: [
    ("get /a", CompletionRequest.Subject.keys), ("get -o json --prefix ", .keys),
    ("exec --prefix=", .keys), ("log ", .keys), ("suspend --source ", .sources),
    ("source rm ", .sources), ("member replace a ", .members), ("move-leader ", .members),
    ("context use ", .contexts), ("--context ", .contexts), ("status --context=", .contexts),
    ("get --key ", .files), ("put /a ", .files), ("dev --source ", .files),
    ("build --prefix ", .files),
  ])
  func subject(line: String, expected: CompletionRequest.Subject) throws {
    #expect(try request("configsync " + line).subject == expected)
  }

  @Test(arguments: [
    ("memb", "member"), ("member pro", "promote"), ("get --ser", "--serializable"),
    ("get -o y", "yaml"), ("help rollb", "rollback"), ("render --format tom", "toml"),
  ])
  func fixedWords(line: String, expected: String) throws {
    let request: CompletionRequest = try request("configsync " + line)
    guard case .fixed(let candidates) = request.subject else {
      Issue.record("\(request.subject)")
      return
    }
    let lines: [String] = Completer.lines(candidates, for: request, line: "", bashWord: "")
    #expect(lines == [expected])
  }

  @Test func connectionFlagsOnTheLineAreUsed() throws {
    #expect(
      try request("configsync -e 'http://a:1' get --limit 1 --context=b /").clusterArguments
        == ["-e", "http://a:1", "--context=b"])
  }

  @Test(arguments: [
    ("/a", "/a", #"/a:b\ \'\$\(c\)\!"#), ("/a:", "", #"b\ \'\$\(c\)\!"#),
    ("'/a", "/a", #"/a:b '\''$(c)!"#), ("\"/a", "/a", #"/a:b '\$(c)"\!""#),
    (#"/a:b\ "#, #"b\ "#, #"b\ \'\$\(c\)\!"#),
  ])
  func keysStayTextInBash(typed: String, bashWord: String, expected: String) throws {
    let line: String = "configsync get " + typed
    let keys: [Completer.Candidate] = ["/a:b '$(c)!", "/a:b \n", "/a:b \u{1b}[2J", "/z"]
      .map { Completer.Candidate(text: $0) }
    #expect(
      Completer.lines(keys, for: try request(line), line: line, bashWord: bashWord) == [expected])
  }

  @Test func largePrefixesAreSkipped() async throws {
    let names: [String] =
      ["/.configsync/sources/a/head", "/b", "/c/d"] + (0..<1000).map { "/a/\($0)" }
    let records: [StoredRecord] = names.map {
      StoredRecord(key: Array($0.utf8), value: [], createRevision: 1, modRevision: 1)
    }
    var requests: Int = 0
    let found: [String] = try await Completer.keys(startingWith: "") { query in
      requests += 1
      return query.page(of: records)
    }
    #expect(found == ["/a/", "/b", "/c/"] && requests == 2)
  }
}
