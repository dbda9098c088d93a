import ConfigSyncClient
import Foundation
import HostSystem
import RecordModel
import Testing

@testable import Sidecar

struct TemplateTests {
  private static let keys: ConfigKeys = {
    var keys: ConfigKeys = ConfigKeys(
      prefix: "/p/",
      values: [
        "mode": "live", "workers": "4", "id": "1097531234567890123", "tls": "false",
        "hosts": #"["a","b"]"#, "none": "[]", "grid": "[[1,2],[3]]", "proxy.conf": "x\n\ny\n",
        "servers/0/name": "one", "servers/0/role": "primary", "servers/1/name": "two",
        "codes/0": "ok", "codes/1": "failed", "sites/example.com/port": "443", "a%2Fb c": "odd",
        "größe": "9", "password": "p@:/?#% ü", "both": "value", "both/below": "key",
        "deep" + String(repeating: "/x", count: 300): "bottom",
      ], secrets: ["password"])
    keys.maps = ["codes"]
    keys.entries["version"] = ConfigKeys.Entry(Array("1.10".utf8), mark: .string)
    keys.entries["body"] = ConfigKeys.Entry(Array(#"{"b": 1, "a": 2}"#.utf8), mark: .string)
    keys.entries["DEBUG"] = ConfigKeys.Entry(Array("false".utf8), mark: .string)
    keys.entries["pin"] = ConfigKeys.Entry(Array("1234".utf8), isSecret: true, mark: .number)
    keys.entries["unset"] = ConfigKeys.Entry([], mark: .null)
    keys.entries["logo"] = ConfigKeys.Entry([0xff, 0x00, 0xfe, 0x41])
    return keys
  }()

  private static func render(_ text: String, strings: [String] = []) throws -> String {
    try Template(text, named: "t").text(of: keys, strings: strings)
  }

  @Test(arguments: [
    ("{{=<% %>=}}{{ $value }} > <%workers%>", "{{ $value }} > 4"),
    ("{{=(( ))=}}((url(json(mode))))", "%22live%22"),
    ("{{=[[ ]]=}}\n[[#hosts]]\n{{[[.]]}}\n[[/hosts]]\n[[={{ }}=]]{{mode}}", "{{a}}\n{{b}}\nlive"),
    (#"{{"{{"}} x {{"}}"}}{{! "quote }}"#, "{{ x }}"),
    (#"{"a":{{workers}}} {"b":{{{workers}}}} {{& mode}}"#, #"{"a":4} {"b":4} live"#),
  ])
  func bracesCanBePrinted(template: String, text: String) throws {
    #expect(try Self.render(template) == text)
  }

  @Test func delimitersCanBeChosenOutsideTheTemplate() throws {
    let delimiters: Template.Delimiters = try #require(Template.Delimiters("<% %>"))
    let template: Template = try Template("{{a}} <% mode %>", named: "t", delimiters: delimiters)
    #expect(try template.text(of: Self.keys) == "{{a}} live")
    for text in ["", "<%", "a b c", "<= =>"] { #expect(Template.Delimiters(text) == nil) }
  }

  @Test(arguments: [
    ("{{hosts.1}} {{grid.0.1}} {{servers.1.name}} {{codes.1}}", "b 2 two failed"),
    ("{{proxy.conf}}{{sites.example.com.port}} {{größe}}", "x\n\ny\n443 9"),
    (#"{{get(., "a/b c")}} {{get(hosts, 0)}}"#, "odd a"),
    ("{{#hosts}}{{get(codes, index())}};{{/hosts}}", "ok;failed;"),
    ("{{#grid}}{{0}}{{/grid}}{{^hosts.2}} short{{/hosts.2}}", "13 short"),
    ("{{#servers}}{{^.mode}}-{{/.mode}}{{mode}}{{/servers}}", "-live-live"),
    ("{{both}} {{both.below}} {{#logo}}has a logo{{/logo}}", "value key has a logo"),
  ])
  func namesReachEveryValue(template: String, text: String) throws {
    #expect(try Self.render(template) == text)
  }

  @Test(arguments: [
    ("{{json(version)}} {{version}} {{json(id)}}", #""1.10" 1.10 1097531234567890123"#),
    ("{{body}} {{body.a}} {{json(body)}}", #"{"b": 1, "a": 2} 2 "{\"b\": 1, \"a\": 2}""#),
    ("{{json(pin)}} {{json(unset)}} {{json(codes)}}", #"1234 null {"0":"ok","1":"failed"}"#),
    ("{{servers}}", #"[{"name":"one","role":"primary"},{"name":"two"}]"#),
    ("{{^DEBUG}}off{{/DEBUG}} {{json(DEBUG)}}{{#unset}}!{{/unset}}", #"off "false""#),
  ])
  func valuesKeepTheirTypes(template: String, text: String) throws {
    #expect(try Self.render(template) == text)
  }

  @Test func aChosenStringIsNeverParsed() throws {
    #expect(
      try Self.render("{{json(workers)}}{{#tls}} on{{/tls}}", strings: ["workers", "tls"])
        == #""4" on"#)
  }

  @Test(arguments: [
    (#"eq(mode, "live")"#, true), (#"ne(mode, "live")"#, false), ("eq(workers, 4.0)", true),
    (#"eq(workers, "4")"#, true), ("eq(version, 1.1)", false), ("eq(tls, false)", true),
    ("eq(id, 1097531234567890124)", false), ("eq(absent, absent)", false), ("ne(absent, 1)", true),
    ("lt(workers, 10)", true), ("lt(workers, 4)", false), ("le(workers, 4)", true),
    ("gt(workers, -1)", true), ("gt(workers, 4)", false), ("ge(workers, 4)", true),
    ("ge(version, 1.2)", false), ("and(absent, gt(absent, 1))", false),
    ("or(none, tls, mode)", true), ("not(none)", true),
  ])
  func comparisonsDecideSections(condition: String, isTrue: Bool) throws {
    let template: String = "{{#\(condition)}}y{{/\(condition)}}{{^\(condition)}}n{{/\(condition)}}"
    #expect(try Self.render(template) == (isTrue ? "y" : "n"))
  }

  @Test(arguments: [
    ("{{url(password)}} {{url(logo)}}", "p%40%3A%2F%3F%23%25%20%C3%BC %FF%00%FEA"),
    ("{{base64(logo)}} {{base64(mode)}} {{base64(json(mode))}}", "/wD+QQ== bGl2ZQ== ImxpdmUi"),
    ("key: |\n{{indent(proxy.conf, 2)}}", "key: |\n  x\n\n  y\n"),
    (
      #"{{#servers}}{{#ne(role, "spare")}}{{name}}{{^last()}},{{/last()}}{{/ne}}{{/servers}}"#,
      "one,two"
    ),
    ("{{#tls}}\na\n{{/tls}}{{^tls}}\nb\n{{/tls}}\n  {{! note }}\r\nc", "b\nc"),
  ])
  func functionsAndSectionsCompose(template: String, text: String) throws {
    #expect(try Self.render(template) == text)
  }

  @Test func longValuesAreEscapedAsAWhole() throws {
    let value: String = "x" + String(repeating: "ü'\"\n€", count: 4000)
    let keys: ConfigKeys = ConfigKeys(prefix: "/p/", values: ["v": value])
    let template: Template = try Template("{{json(v)}}{{shell(v)}}{{base64(v)}}", named: "t")
    let expected: String =
      Quoting.double(value) + Quoting.shell(value) + Data(value.utf8).base64EncodedString()
    #expect(try template.text(of: keys) == expected)
  }

  @Test(arguments: [
    ("{{logo}}", "/p/logo: the value is not UTF-8 text"),
    ("{{json(both)}}", "/p/both: JSON can't represent both"),
    ("{{deep}}", "more than 200 segments"),
    ("{{unset}}", "prints 'unset', which has no value"),
    ("{{url(unset)}}", "prints 'url(unset)', which has no value"),
    ("{{hosts.2}}", "prints 'hosts.2', which has no value"),
    ("{{get(codes, password)}}", "prints 'get(codes, password)', which has no value"),
    ("{{lt(password, 1)}}", "'lt(password, 1)' needs two numbers"),
    ("{{indent(mode, pin)}}", "'indent(mode, pin)' needs a width"),
  ])
  func anErrorNamesItsCauseAndNoSecret(template: String, reason: String) {
    let error: ConfigRejection? = #expect(throws: ConfigRejection.self) {
      try Self.render(template)
    }
    let text: String = error?.description ?? ""
    #expect(text.contains(reason), "\(text)")
    #expect(!text.contains("p@:") && !text.contains("1234"))
  }

  @Test(arguments: [
    (String(repeating: "{{#a}}", count: 101), "sections are nested more than 100"),
    ("{{" + String(repeating: "json(", count: 20_000) + "a}}", "calls are nested more than 16"),
    ("{{eq(a)}}", "eq takes 2 arguments"), ("{{upper(a)}}", "unknown function"),
    ("{{ $value }}", "choose other delimiters"), ("{{=<%=}}", "expected two delimiters"),
    ("{{/a}}", "no section is open"), (#"{{"a}}"#, "never closed"), (#"{{"\"#, "never closed"),
  ])
  func aMalformedTemplateIsRefusedWithItsLine(template: String, reason: String) {
    let error: FileProblem? = #expect(throws: FileProblem.self) {
      try Template("\n" + template, named: "t")
    }
    let text: String = error?.description ?? ""
    #expect(text.hasPrefix("t:2: ") && text.contains(reason), "\(text)")
  }

  @Test func workIsProportionalToTheKeys() throws {
    let template: Template = try Template(
      "{{#entries(app)}}{{value}}:{{app.host1}};{{/entries(app)}}", named: "t")
    let steps: [Int] = try [200, 2000].map { count in
      let values: [(String, String)] = (1...count).map { ("app/host\($0)", "10.0.0.1") }
      let keys: ConfigKeys = ConfigKeys(
        prefix: "/p/", values: Dictionary(uniqueKeysWithValues: values))
      let budget: TemplateBudget = TemplateBudget()
      let text: String = try template.text(of: keys, budget: budget)
      #expect(text.utf8.count == 18 * count)
      return budget.stepsUsed
    }
    #expect(steps[1] <= 10 * steps[0])
  }

  @Test(arguments: [
    (nestedLoops(around: ""), "takes more than 10000 steps"),
    (nestedLoops(around: "{{id}}"), "produces more than 1000 bytes"),
    (
      "{{#" + String(repeating: "json(", count: 16) + "mode" + String(repeating: ")", count: 16)
        + "}}{{/json}}", "produces more than 1000 bytes"
    ),
  ])
  func workAndOutputAreLimited(template: String, reason: String) {
    let error: ConfigRejection? = #expect(throws: ConfigRejection.self) {
      try Template(template, named: "t").text(
        of: Self.keys, budget: TemplateBudget(steps: 10_000, outputBytes: 1000))
    }
    #expect(error?.description.contains(reason) == true, "\(error as Any)")
  }

  @Test func renderingStopsWhenItsTaskIsCancelled() async throws {
    let template: Template = try Template(Self.nestedLoops(around: ""), named: "t")
    let task: Task<String, any Error> = Task { try template.text(of: Self.keys) }
    task.cancel()
    await #expect(throws: CancellationError.self) { try await task.value }
  }

  private static func nestedLoops(around body: String) -> String {
    String(repeating: "{{#hosts}}", count: 40) + body + String(repeating: "{{/hosts}}", count: 40)
  }
}
