import Compiler
import ConfigModel

extension DaemonFileReader {
  private static let serverKeys: [String] = [
    "caFile", "passwordFile", "tenant", "tokenFile", "url", "user",
  ]

  /// Reads `checks`, `rollout` and `selectionTTL` of a source.
  mutating func rolloutConfig(of source: ConfigValue) -> RolloutConfig {
    var config: RolloutConfig = RolloutConfig()
    guard case .map(let fields) = source.content else { return config }
    for field in fields {
      switch field.key {
      case "checks":
        for member in members(field.value, "checks") { config.checks[member.key] = check(member) }
      case "rollout":
        var reader: RolloutReader = RolloutReader(prefix: nil)
        config.settings = reader.read(field.value)
        diagnostics += reader.diagnostics
      case "selectionTTL":
        config.selectionTTL = duration(field, from: RolloutConfig.selectionTTLs.lowerBound)
      default: break
      }
    }
    for name in config.settings?.checks ?? [] where source["checks"]?[name] == nil {
      invalid(
        (source["rollout"]?["checks"] ?? source).span, "the check '\(name)' is not defined",
        hint: "define it under this source's 'checks'")
    }
    return config
  }

  private mutating func check(_ entry: ConfigValue.Member) -> PrometheusCheck? {
    if !RolloutReader.isCheckName(entry.key) {
      invalid(entry.keySpan, "a check's name must be \(SourceName.rule)")
    }
    var server: PrometheusServer?
    var query: QueryTemplate?
    var max: Double?
    var delay: Duration?
    var interval: Duration?
    for member in members(entry.value, "a check") {
      switch member.key {
      case "prometheus": server = prometheus(member.value)
      case "query": query = template(member.value)
      case "max":
        if case .number(let digits) = member.value.content { max = Double(digits) }
        if max?.isFinite != true { invalid(member.value.span, "max must be a number") }
      case "delay": delay = duration(member, from: .zero)
      case "interval": interval = duration(member, from: .milliseconds(100))
      default: unknown(member, among: ["delay", "interval", "max", "prometheus", "query"])
      }
    }
    for key in ["prometheus", "query", "max"] where entry.value[key] == nil {
      invalid(entry.keySpan, "the check is missing '\(key)'")
    }
    guard let server, let query, let max else { return nil }
    var check: PrometheusCheck = PrometheusCheck(server: server, query: query, max: max)
    check.delay = delay ?? check.delay
    check.interval = interval ?? check.interval
    return check
  }

  private mutating func template(_ value: ConfigValue) -> QueryTemplate? {
    guard let query: String = text(value, "query") else { return nil }
    do {
      return try QueryTemplate(query)
    } catch {
      invalid(value.span, error.message, hint: error.hint)
      return nil
    }
  }

  private mutating func prometheus(_ value: ConfigValue) -> PrometheusServer? {
    var fields: [String: String] = [:]
    for member in members(value, "prometheus") {
      if ["token", "password"].contains(member.key) {
        invalid(
          member.keySpan, "secrets are not allowed in this file",
          hint: "put it in a file that only the reconciler can read, and set '\(member.key)File'")
      } else if DaemonFileReader.serverKeys.contains(member.key) {
        fields[member.key] = text(member.value, member.key)
      } else {
        unknown(member, among: DaemonFileReader.serverKeys)
      }
    }
    if (value["user"] == nil) != (value["passwordFile"] == nil) {
      invalid(value.span, "'user' and 'passwordFile' must be set together")
    } else if value["user"] != nil, value["tokenFile"] != nil {
      invalid(value.span, "'tokenFile' can't be combined with 'user'")
    }
    guard var server: PrometheusServer = PrometheusServer(url: fields["url"] ?? "") else {
      invalid(
        (value["url"] ?? value).span,
        "prometheus requires an HTTP or HTTPS 'url', without credentials or a query string",
        hint: "for example {url: \"https://prometheus.example.com\"}")
      return nil
    }
    server.tokenFile = fields["tokenFile"]
    server.user = fields["user"]
    server.passwordFile = fields["passwordFile"]
    server.caFile = fields["caFile"]
    server.tenant = fields["tenant"]
    return server
  }
}
