import Compiler
import ConfigSyncClient
import RecordModel
import Testing

@testable import KubernetesSink

struct SinkFileTests {
  private func read(objects: String, more: String = "") throws -> (
    file: SinkFile?, diagnostics: [Diagnostic]
  ) {
    let text: String =
      "apiVersion: configsync/v1\nsinks: [{name: a, namespace: n, objects: [\(objects)]\(more)}]"
    return SinkFileReader.read(
      try #require(readYAML(Array(text.utf8), named: "s.yaml").value), at: "s.yaml")
  }

  private func rejection(of keys: ConfigKeys, by object: String) throws -> String {
    let file: SinkFile = try #require(try read(objects: object).file)
    guard case .failure(let reason) = file.sinks[0].render(keys) else { return "" }
    return reason.description
  }

  @Test(arguments: [
    ["{configMap: ../b, env: {prefix: /a/}}", "", "the name of a ConfigMap"],
    ["{configMap: b, secret: b, env: {prefix: /a/}}", "", "exactly one of 'configMap'"],
    ["{secret: b, env: {}}", "", "exactly one of 'key'"],
    ["{secret: b, files: {a/b: {key: /a}}}", "", "a file's name"],
    ["{secret: b, files: {a.conf: {prefix: /a/}}}", "", "format"],
    ["{secret: b, files: {a: {key: /a, mode: '0600'}}}", "", "unknown key"],
    ["{secret: b, env: {key: /a}}, {secret: b, env: {key: /b}}", "", "listed twice"],
    ["{secret: b, env: {key: /a}}", ", restart: [job/a]", "deployment/NAME"],
    ["{secret: b, env: {key: /a}}", ", restart: [deployment/a, Deployment/a]", "listed twice"],
    ["{secret: b, env: {key: /a}}", ", canary: true", "needs 'restart'"],
  ])
  func aMistakeIsNamed(row: [String]) throws {
    let (file, diagnostics) = try read(objects: row[0], more: row[1])
    #expect(file == nil && diagnostics.contains { $0.message.contains(row[2]) })
  }

  @Test(arguments: ["env: {prefix: /a/}", "files: {a.json: {prefix: /a/}}"])
  func onlyASecretTakesASecret(content: String) throws {
    let keys = ConfigKeys(prefix: "/a/", values: ["token": "hunter2"], secrets: ["token"])
    #expect(
      try rejection(of: keys, by: "{configMap: b, \(content)}").hasPrefix(
        "/a/token: it is a secret"))
    #expect(try rejection(of: keys, by: "{secret: b, \(content)}").isEmpty)
  }

  @Test func keysThatKubernetesCannotHoldAreRejected() throws {
    func reason(_ names: [String]) throws -> String {
      let keys = ConfigKeys(
        prefix: "/a/", values: Dictionary(uniqueKeysWithValues: names.map { ($0, "1") }))
      return try rejection(of: keys, by: "{configMap: b, env: {prefix: /a/, allowEmpty: true}}")
    }
    #expect(try reason((0...1000).map { "k\($0)" }).contains("1001 keys"))
    #expect(try reason([String(repeating: "k", count: 254)]).contains("at most 253"))
    #expect(try reason([]).contains("no key at /a/"))
  }
}
