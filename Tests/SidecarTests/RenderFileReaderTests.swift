import Compiler
import ConfigSyncClient
import HostSystem
import RecordModel
import Testing

@testable import Sidecar

struct RenderFileReaderTests {
  private func read(_ text: String, at path: String = "etc/render.yaml") throws -> (
    job: RenderJob?, errors: [String]
  ) {
    let value: ConfigValue = try #require(readYAML(Array(text.utf8), named: path).value)
    let (job, diagnostics) = RenderFileReader.read(value, at: path)
    return (job, diagnostics.map { "\($0.span.start.line): \($0.message); \($0.hint ?? "")" })
  }

  @Test func aFileWithABOMAndCRLFIsRead() async throws {
    let fixture: RenderFixture = try RenderFixture()
    try await fixture.shell("printf '{{[[a]]}}' >t")
    let lines: [String] = [
      "\u{feff}apiVersion: configsync/v1", "outputs:",
      "  - {file: out/a, prefix: [/base/, /p/], template: t, delimiters: '[[ ]]', mode: '0640'}",
      "  - {file: /etc/key, key: /p/key, name: tls_key, owner: 12}",
      "  - {directory: d, prefix: /p/, allowEmpty: true}", "command: |", "  reload",
      "commandTimeout: 2m",
    ]
    let job: RenderJob = try #require(
      try read(lines.joined(separator: "\r\n"), at: "\(fixture.root)/render.yaml").job)
    #expect(job.outputs.map(\.path) == ["\(fixture.out)/a", "/etc/key", "\(fixture.root)/d"])
    #expect(job.prefixes == ["/base/", "/p/", "/p/key"])
    #expect(
      job.outputs.map(\.access) == [FileAccess(mode: 0o640), FileAccess(user: 12), FileAccess()])
    #expect(job.outputs.map(\.name) == [nil, "TLS_KEY", nil])
    #expect(job.commands.reload == "reload\n")
    #expect(job.commands.timeout == .seconds(120))
    #expect(job.commands.initialReload == .ifChanged)
    var keys: ConfigKeys = ConfigKeys(prefix: "/base/", values: ["a": "1"])
    keys.others = [ConfigKeys(prefix: "/p/", values: ["a": "2"])]
    #expect(try job.outputs[0].bytes(of: keys) == Array("{{2}}".utf8))
  }

  @Test(arguments: [
    ("{file: a.json, prefix: /p/, fromat: json}", "unknown key 'fromat'; did you mean 'format'?"),
    ("{file: a.json}", "exactly one of 'key' and 'prefix'"),
    ("{file: a, directory: b, key: /k}", "exactly one of 'file' and 'directory'"),
    ("{file: a.conf, prefix: /p/}", "pass template, or format"),
    ("{file: a, prefix: /p/, format: raw}", "raw writes a single key"),
    ("{file: a, key: /p/}", "use 'prefix'"),
    ("{file: a, prefix: []}", "prefix is empty"),
    ("{file: a, key: /k, format: xml}", "format must be one of"),
    ("{file: a, key: /k, mode: 0640}", "mode must be quoted"),
    ("{file: a, key: /k, mode: '0999'}", "is not a mode"),
    ("{file: a, key: /k, name: a-b}", "name must be a letter"),
    ("{file: a, key: /k, template: missing}", "etc/missing"),
    ("{file: a, key: /k, delimiters: '[ ]'}", "needs a template"),
    ("{directory: a, prefix: /p/, format: json}", "does not apply to a directory"),
    ("a.json", "an output must be a map"),
  ])
  func aMistakeIsReportedWithItsLine(_ output: String, _ message: String) throws {
    let (job, errors) = try read("apiVersion: configsync/v1\noutputs:\n  - \(output)\n")
    #expect(job == nil)
    #expect(errors.count == 1)
    #expect(errors.allSatisfy { $0.hasPrefix("3: ") && $0.contains(message) }, "\(errors)")
  }

  @Test func allMistakesAreReportedAtOnce() throws {
    #expect(try read("comand: x\ninitialReload: never\n").errors.count == 4)
  }
}
