import Foundation
import GitSource
import Reconciler
import RecordModel
import Synchronization
import TestSupport
import Testing

@testable import Daemon

/// Tests of the daemon's configuration file and of its webhooks.
struct DaemonTests {
  @Test func aFileNamesTheSources() throws {
    let text = """
      apiVersion: configsync/v1
      drift: report
      signers: {ssh: /etc/signers, openpgp: /etc/keys.gpg}
      webhooks:
        listen: 127.0.0.1:9000
        hooks:
          - {source: acme, forge: gitea, secretFile: /etc/hook}
      sources:
        - name: acme
          url: https://git.example.com/acme.git
          branch: main
          interval: 300
          signatures: required
          history: since=v1
          credentials: {user: robot, passwordFile: /etc/token, caFile: /etc/ca.pem}
        - {name: local, url: /srv/local.git, drift: correct}

      """
    let (read, diagnostics) = DaemonFileReader.read(Array(text.utf8), named: "run.yaml")
    let file = try #require(read, "\(diagnostics.map(\.message))")
    #expect(file.sources.map(\.name) == ["acme", "local"])
    #expect(file.sources[0].interval == .seconds(300) && file.sources[0].requiresSignatures)
    #expect(file.sources[0].history == .since("v1") && file.sources[0].drift == .report)
    #expect(file.sources[0].credentials.user == "robot")
    #expect(file.sources[0].credentials.passwordFile == "/etc/token")
    #expect(file.sources[1].drift == .correct && file.sources[1].branch == "HEAD")
    #expect(file.signers == TrustedSigners(sshFile: "/etc/signers", openPGPFile: "/etc/keys.gpg"))
    #expect(file.webhookAddress == "127.0.0.1:9000" && file.hooks.map(\.kind) == [.gitea])
  }

  @Test(arguments: [
    ("sources: [{name: a, url: /x}]", ["1:1 apiVersion is missing"]),
    ("apiVersion: configsync/v1", ["1:1 sources is missing; define at least one source"]),
    (
      "apiVersion: configsync/v1\nsources: []",
      ["2:10 sources is empty; define at least one source"]
    ),
    (
      "apiVersion: configsync/v1\nsources: [{name: a}, {url: /x}]",
      ["2:11 the source is missing 'url'", "2:22 the source is missing 'name'"]
    ),
    (
      "apiVersion: configsync/v1\nsources: [{name: a/b, url: /x}, {name: c, url: 'ftp://x'}]",
      [
        "2:18 name must be a string of letters, digits, '-', '_' and '.'",
        "2:48 invalid repository URL: 'ftp' is not a supported scheme; use https, http, ssh, git or file",
      ]
    ),
    (
      "apiVersion: configsync/v1\nsources: [{name: a, url: /x}, {name: a, url: /y, interval: 1d}]",
      [
        "2:38 duplicate source 'a'",
        "2:60 interval must be a duration of at most a day, such as 30s, 5m or 1h",
      ]
    ),
    (
      "apiVersion: configsync/v1\nsources: [{name: a, url: /x, credentials: {token: s3cret}}]",
      ["2:44 secrets are not allowed in this file"]
    ),
    (
      "apiVersion: configsync/v1\nsources: [{name: a, url: /x, signatures: none}]",
      ["2:42 signatures must be 'required', or omitted"]
    ),
    (
      "apiVersion: configsync/v1\nsource: []\nsources: [{name: a, url: /x}]\nwebhooks: {hooks: [{source: b, forge: git}]}",
      [
        "2:1 unknown key 'source'", "4:11 webhooks is missing 'listen'",
        "4:20 the hook is missing 'secretFile'",
        "4:39 forge must be one of github, gitlab, gitea, bitbucket, generic",
      ]
    ),
    ("apiVersion: configsync/v1\nsources: [", ["2:10"]),
  ])
  func whatIsWrongIsTold(text: String, expected: [String]) {
    let (file, diagnostics) = DaemonFileReader.read(Array((text + "\n").utf8), named: "run.yaml")
    #expect(file == nil)
    let found = diagnostics.map { finding in
      "\(finding.span.start.line):\(finding.span.start.column) \(finding.message)"
    }
    #expect(found.count == expected.count, "\(found)")
    for (line, start) in zip(found, expected) { #expect(line.hasPrefix(start), "\(line)") }
  }

  private func endpoint(_ doorbell: Doorbell, at now: @escaping @Sendable () -> Int64) throws
    -> WebhookEndpoint
  {
    let verifier = try #require(WebhookVerifier(.gitlab, secret: Array("a long secret".utf8)))
    return WebhookEndpoint(
      [.init(source: "acme", verifier: verifier, doorbell: doorbell)], now: now)
  }

  @Test func webhooksAreHintsOfThoseWhoKnowTheSecret() throws {
    let endpoint = try endpoint(Doorbell()) { 1000 }
    func answer(_ method: String, _ path: String, _ token: String?, _ body: String) -> WebhookAnswer
    {
      endpoint.answer(method: method, path: path, body: Array(body.utf8)) { name in
        name == "x-gitlab-token" ? token : nil
      }
    }
    #expect(answer("POST", "/hooks/acme", "a long secret", "1") == .accepted)
    #expect(answer("POST", "/hooks/acme", "a long secret", "1") == .repeated)
    #expect(answer("POST", "/hooks/acme", "a long secret", "2") == .accepted)
    #expect(answer("POST", "/hooks/acme", "wrong", "3") == .unauthorized)
    #expect(answer("POST", "/hooks/acme", nil, "3") == .unauthorized)
    #expect(answer("GET", "/hooks/acme", "a long secret", "4") == .wrongMethod)
    #expect(answer("POST", "/hooks/other", "a long secret", "5") == .unknownSource)
    #expect(answer("POST", "/", "a long secret", "5") == .unknownSource)
  }

  /// A request that was repeated at once is accepted again later: forges deliver again on demand,
  /// and some senders always send the same request.
  @Test func whatComesAgainLaterCountsAgain() throws {
    let time = Mutex<Int64>(1000)
    let endpoint = try endpoint(Doorbell()) { time.withLock { $0 } }
    func answer(_ stamp: String?) -> WebhookAnswer {
      endpoint.answer(method: "POST", path: "/hooks/acme", body: []) { name in
        name == "x-gitlab-token" ? "a long secret" : name == "x-configsync-timestamp" ? stamp : nil
      }
    }
    #expect(answer(nil) == .accepted && answer(nil) == .repeated)
    #expect(answer("1") == .accepted && answer("2") == .accepted && answer("2") == .repeated)
    time.withLock { $0 = 1601 }
    #expect(answer(nil) == .accepted)
    time.withLock { $0 = 5 }
    #expect(answer(nil) == .accepted, "a clock that is set back stops nothing")
  }

  @Test func aFloodIsAnsweredWithoutALook() throws {
    let time = Mutex<Int64>(1000)
    let endpoint = try endpoint(Doorbell()) { time.withLock { $0 } }
    let answers = (0..<300).map { number in
      endpoint.answer(method: "POST", path: "/hooks/acme", body: Array("\(number)".utf8)) { _ in
        "wrong"
      }
    }
    #expect(answers.allSatisfy { $0 == .unauthorized }, "who knows no secret uses up nothing")
    let known = (0..<300).map { number in
      endpoint.answer(method: "POST", path: "/hooks/acme", body: Array("\(number)".utf8)) { name in
        name == "x-gitlab-token" ? "a long secret" : nil
      }
    }
    #expect(known.count { $0 == .tooMany } == 200)
    time.withLock { $0 = 1001 }
    let good = endpoint.answer(method: "POST", path: "/hooks/acme", body: [1]) { _ in
      "a long secret"
    }
    #expect(good == .accepted)
  }

  @Test func theListenerTakesNoLargeBody() async throws {
    let listener = try await SmallHTTPServer(try endpoint(Doorbell()) { 1000 }, on: "127.0.0.1:0")
    let url = "http://127.0.0.1:\(listener.port)/hooks/acme"
    func post(_ bytes: Int, _ token: String) async throws -> String {
      let arguments = [
        "-s", "-o", "/dev/null", "-w", "%{http_code}", "-H", "x-gitlab-token: \(token)", "-H",
        "expect:",
        "--data-binary", "@-", url,
      ]
      let body = String(repeating: "x", count: bytes)
      return try await executeOnThread("curl", arguments, input: body).output
    }
    #expect(try await post(10, "a long secret") == "202")
    #expect(try await post(10, "wrong") == "401")
    #expect(try await post(WebhookEndpoint.bodyLimit, "a long secret") == "202")
    #expect(try await post(WebhookEndpoint.bodyLimit + 1, "a long secret") != "202")
    try await listener.shutDown()
  }
}
