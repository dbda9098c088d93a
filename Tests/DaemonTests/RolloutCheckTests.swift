import Foundation
import OutboundHTTP
import Reconciler
import RecordModel
import Testing

@testable import Daemon

/// Tests of the health checks in the reconciler's config file.
struct RolloutCheckTests {
  private static let comparison: String = #"a{p=~"{{canary}}"} - a{p=~"{{baseline}}"}"#
  private static let server: String = "prometheus: {url: 'http://127.0.0.1:1/prom/'}"

  private func read(_ fields: String) -> (file: DaemonFile?, diagnostics: [Diagnostic]) {
    let text: String = "apiVersion: configsync/v1\nsources:\n  - {name: a, url: r,\n    \(fields)}"
    return DaemonFileReader.read(Array(text.utf8), named: "run.yaml")
  }

  private func reading(
    of response: OutboundResponse, canaries: [String] = ["a"], baseline: [String] = ["b"]
  ) async throws -> CheckReading {
    let check: PrometheusCheck = PrometheusCheck(
      query: try QueryTemplate(Self.comparison), max: 1)
    return await check.reading(
      for: CheckRequest(name: "errors", folder: "/a/", canaries: canaries, baseline: baseline)
    ) { _ in try PrometheusServer.values(in: response, hiding: ["hunter2"]) }
  }

  private func success(_ type: String, _ result: String, more: String = "") -> OutboundResponse {
    let json: String =
      #"{"status":"success",\#(more)"data":{"resultType":"\#(type)","result":\#(result)}}"#
    return OutboundResponse(status: 200, body: Data(json.utf8))
  }

  private func vector(_ values: [String], more: String = "") -> OutboundResponse {
    let series: [String] = values.map { #"{"metric":{},"value":[1.5,"\#($0)"]}"# }
    return success("vector", "[\(series.joined(separator: ","))]", more: more)
  }

  @Test(arguments: ["vector cannot contain metrics with the same labelset", "too many samples"])
  func onlyAnInvalidQueryForTheSamplesAgeIsIgnored(error: String) async throws {
    let check = PrometheusCheck(query: try QueryTemplate(Self.comparison), max: 1)
    var request = CheckRequest(name: "errors", folder: "/a/", canaries: ["a"], baseline: ["b"])
    request.stepSeconds = 10
    let refusal = OutboundResponse(
      status: 422, body: Data(#"{"status":"error","error":"\#(error)"}"#.utf8))
    let reading: CheckReading = await check.reading(for: request) {
      try PrometheusServer.values(
        in: $0.contains("timestamp(") ? refusal : vector(["0"]), hiding: [])
    }
    #expect(reading.result == (error.contains("labelset") ? .ok : .unknown))
  }

  @Test func readsTheSettingsOfASource() async throws {
    let result = read(
      "selectionTTL: 1m, rollout: {folders: [/a/], steps: [{percent: 1, bake: 1m}], checks: [x]}, "
        + "checks: {x: {\(Self.server), query: '\(Self.comparison)', max: -0.5, delay: 2m}}")
    let config: RolloutConfig = try #require(result.file).sources[0].rollout
    let options: RolloutOptions = config.options
    #expect(options.selectionTTL == .seconds(60) && options.settings?.checks == ["x"])
    #expect(options.checks["x"]?.delay == .seconds(120))
    #expect(options.checks["x"]?.interval == .seconds(30))
    let server = PrometheusServer(
      endpoint: try #require(config.checks["x"]).endpoint, parameters: [("dedup", "a b")])
    let request: OutboundRequest = server.request("a+b&c")
    let reading: CheckReading? = await options.checks["x"]?.evaluate(
      CheckRequest(name: "x", folder: "/a/", canaries: [], baseline: []))
    #expect(reading?.max == -0.5)
    #expect(request.url.absoluteString == "http://127.0.0.1:1/prom/api/v1/query")
    #expect(
      String(decoding: request.body ?? Data(), as: UTF8.self)
        == "query=a%2Bb%26c&timeout=10s&dedup=a%20b")
  }

  @Test(arguments: [
    ("selectionTTL: 1s", "must be a duration"),
    ("rollout: {folders: [/a/], steps: [{percent: 1, bake: 1m}], checks: [x]}", "not defined"),
    ("checks: {x: {\(server), query: up}}", "missing 'max'"),
    ("checks: {x: {\(server), query: up, max: 1%}}", "must be a number"),
    ("checks: {x: {\(server), query: 'a{p=\"{{canary}}\"}', max: 1}}", "regular expression"),
    ("checks: {x: {\(server), query: 'a{p=~\"{{canaries}}\"}', max: 1}}", "unknown placeholder"),
    ("checks: {x: {\(server), query: 'a{p=~{{canary}}}', max: 1}}", "inside single or double"),
    ("checks: {x: {\(server), query: 'a{p=\"}', max: 1}}", "unterminated"),
    ("checks: {x: {prometheus: {url: 'http://u:hunter2@h'}, query: up, max: 1}}", "credentials"),
    ("checks: {x: {prometheus: {url: 'http://h', token: hunter2}, query: up, max: 1}}", "secrets"),
    ("checks: {x: {prometheus: {url: 'http://h', user: u}, query: up, max: 1}}", "together"),
    ("checks: {x: {http: {url: 'http://h', certFile: c}}}", "together"),
    ("checks: {x: {http: {url: 'http://h', headers: {authorization: hunter2}}}}", "secrets"),
    ("checks: {x: {http: {url: 'http://h', sigv4: {service: aps}}}}", "requires 'region'"),
    ("checks: {x: {http: {url: 'http://h'}, query: up}}", "has no"),
  ])
  func reportsAnErrorAtItsLine(fields: String, message: String) {
    let result = read(fields)
    #expect(result.file == nil)
    #expect(result.diagnostics.map { $0.message.contains(message) } == [true])
    #expect(result.diagnostics.first?.span.start.line == 4)
    #expect(!"\(result.diagnostics)".contains("hunter2"))
  }

  @Test func namesStayLiteral() throws {
    let template: QueryTemplate = try QueryTemplate(
      "a{f=\"{{folder}}\", g=~'{{ folder }}.*', p=~\"{{canary}}:80\"} # it's {{baseline}}")
    #expect(!template.uses(.baseline))
    #expect(
      template.expanded(
        folder: "/a.b'/", canaries: ["x.y", "\"}|\\\n"], baseline: .init(names: []))
        == #"a{f="/a.b'/", g=~'/a\\.b\'/.*', p=~"(?:x\\.y|\"\\}\\|\\\\\x0a):80"} # it's {{baseline}}"#
    )
  }

  @Test func aPlaceholderHasAtMost200Instances() async throws {
    let many: [String] = (100..<400).map { "i\($0)" }
    let query: String = try #require(await reading(of: vector(["0"]), canaries: many).query)
    #expect(query.contains("|i299)") && !query.contains("i300"))
  }

  @Test(
    arguments: [
      (["1"], .ok, 1), (["0", "1e-3"], .ok, 0.001), (["0", "2"], .exceeded, 2),
      (["NaN", "2"], .exceeded, 2), (["+Inf"], .exceeded, nil), ([], .unknown, nil),
      (["NaN"], .unknown, nil), (["0", "NaN"], .unknown, nil), (["-Inf"], .unknown, nil),
    ] as [([String], CheckReading.Result, Double?)])
  func theWorstSeriesDecides(values: [String], result: CheckReading.Result, value: Double?)
    async throws
  {
    let reading: CheckReading = try await reading(of: vector(values))
    #expect(reading.result == result && reading.value == value)
    #expect((reading.reason != nil) == (result == .unknown))
  }

  @Test func onlyACompleteAnswerIsHealthy() async throws {
    let echo: String = #"{"status":"error","error":"bad token hunter2"}"#
    for response in [
      vector(["0"], more: #""warnings":["remote read failed"],"#), success("matrix", "[]"),
      vector(["0"], more: #""isPartial":true,"#),
      success("vector", #"[{"value":[1,"0"]},{"histogram":[1,{}]}]"#),
      OutboundResponse(status: 200, body: Data("<html>".utf8)),
      OutboundResponse(status: 302, body: vector(["0"]).body),
      OutboundResponse(status: 401, body: Data(echo.utf8)),
    ] {
      let reading: CheckReading = try await reading(of: response)
      #expect(reading.result == .unknown && reading.reason?.contains("hunter2") == false)
    }
    #expect(try await reading(of: success("scalar", #"[1,"0.5"]"#)).result == .ok)
    let hinted: OutboundResponse = vector(["0"], more: #""warnings":["PromQL info: a hint"],"#)
    #expect(try await reading(of: hinted).result == .ok)
  }

  @Test func measuresTheAddedCanariesAloneAndEachOnce() async throws {
    let check = PrometheusCheck(query: try QueryTemplate(#"avg(e{p=~"{{canary}}"})"#), max: 1)
    var request = CheckRequest(name: "e", folder: "/a/", canaries: ["new", "old"], baseline: [])
    request.added = ["new"]
    let diluted: CheckReading = await check.reading(for: request) { $0.contains("old") ? [1] : [2] }
    #expect(diluted.result == .exceeded)
    let silent: CheckReading = await check.reading(for: request) { query in
      try PrometheusServer.values(in: vector(query.contains("new") ? ["0"] : []), hiding: [])
    }
    #expect(silent.result == .unknown && silent.reason?.hasSuffix("for canary old") == true)
  }

  @Test func withoutOtherInstancesTheBaselineIsTheTimeBeforeTheRollout() async throws {
    let check = PrometheusCheck(
      query: try QueryTemplate(#"rate(e{p=~"{{baseline}}"}[1m])"#), max: 1)
    var request = CheckRequest(name: "e", folder: "/a/", canaries: ["a"], baseline: [])
    request.startedAt = "1970-01-01T00:00:10Z"
    let reading: CheckReading = await check.reading(for: request, now: 70) { _ in [0] }
    #expect(reading.query == #"rate(e{p=~"(?:a)"}[1m] offset 61s)"#)
  }

  @Test(
    arguments: [
      (200, #"{"healthy":true}"#, nil, .ok), (200, #"{"healthy":false}"#, nil, .exceeded),
      (200, #"{"value":2}"#, 1, .exceeded), (200, #"{"value":1}"#, 1, .ok),
      (200, #"{"healthy":true}"#, 1, .unknown), (200, "<html>", nil, .unknown),
      (503, #"{"healthy":true}"#, nil, .unknown),
    ] as [(Int, String, Double?, CheckReading.Result)])
  func anHTTPCheckNeedsAVerdict(
    status: Int, body: String, max: Double?, result: CheckReading.Result
  ) throws {
    let check = HTTPCheck(
      endpoint: try #require(CheckEndpoint(url: "http://127.0.0.1:1")), max: max)
    var reading = CheckReading(name: "e", folder: "/a/", result: .unknown)
    check.read(OutboundResponse(status: status, body: Data(body.utf8)), into: &reading)
    #expect(reading.result == result)
  }

  @Test func aComparisonNeedsBothSides() async throws {
    #expect(try await reading(of: vector(["0"]), baseline: []).result == .unknown)
    #expect(try await reading(of: vector(["0"]), baseline: ["a"]).result == .unknown)
    #expect(try await reading(of: vector(["0"]), canaries: [], baseline: []).result == .unknown)
  }
}
