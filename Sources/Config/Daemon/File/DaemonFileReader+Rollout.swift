import Compiler
import Identity
import KeyServices
import RecordModel

extension DaemonFileReader {
  private static let serverKeys: [String] = [
    "caFile", "certFile", "keyFile", "passwordFile", "tenant", "tokenFile", "url", "user",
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
    for name in config.settings?.allChecks ?? [] where source["checks"]?[name] == nil {
      invalid(
        (source["rollout"]?["checks"] ?? source).span, "the check '\(name)' is not defined",
        hint: "define it under this source's 'checks'")
    }
    return config
  }

  private mutating func check(_ entry: ConfigValue.Member) -> (RolloutCheck, CheckEndpoint)? {
    if !RolloutReader.isCheckName(entry.key) {
      invalid(entry.keySpan, "a check's name must be \(SourceName.rule)")
    }
    var endpoint: CheckEndpoint?
    var query: QueryTemplate?
    var max: Double?
    var delay: Duration?
    var interval: Duration?
    var programs: [String]?
    for member in members(entry.value, "a check") {
      switch member.key {
      case "prometheus", "http": endpoint = self.endpoint(member.value, named: member.key)
      case "query": query = template(member.value)
      case "max":
        if case .number(let digits) = member.value.content { max = Double(digits) }
        if max?.isFinite != true { invalid(member.value.span, "max must be a number") }
      case "delay": delay = duration(member, from: .zero)
      case "interval": interval = duration(member, from: .milliseconds(100))
      case "programs": programs = programNames(in: member.value)
      default:
        unknown(
          member, among: ["delay", "http", "interval", "max", "programs", "prometheus", "query"])
      }
    }
    let isHTTP: Bool = entry.value["http"] != nil
    for key in ["prometheus", "query", "max"] where !isHTTP && entry.value[key] == nil {
      invalid(entry.keySpan, "the check is missing '\(key)'")
    }
    if isHTTP,
      let extra = entry.value["prometheus"] ?? entry.value["query"]
    {
      invalid(extra.span, "an 'http' check has no 'prometheus' or 'query'")
    }
    guard let endpoint else { return nil }
    var check = RolloutCheck(
      delay: delay ?? .zero, interval: interval ?? .seconds(30),
      evaluate: HTTPCheck(endpoint: endpoint, max: max).reading)
    check.programs = programs
    if let query, let max {
      let server = PrometheusServer(
        endpoint: endpoint, parameters: pairs("parameters", in: entry.value["prometheus"]))
      check.evaluate = {
        await PrometheusCheck(query: query, max: max).reading(for: $0, from: server.values)
      }
    }
    return (check, endpoint)
  }

  private mutating func programNames(in value: ConfigValue) -> [String]? {
    guard case .sequence(let items) = value.content, !items.isEmpty else {
      invalid(value.span, "programs must be a list of declared programs, such as [web]")
      return nil
    }
    return items.compactMap { item in
      guard let name: String = text(item, "a program") else { return nil }
      if !ProgramName.isValid(name) {
        invalid(item.span, "a program's name must be \(ProgramName.rule)")
      }
      return name
    }
  }

  /// Reads a map of strings, in the order of the file.
  private mutating func pairs(_ name: String, in parent: ConfigValue?) -> [(
    name: String, value: String
  )] {
    guard let value: ConfigValue = parent?[name] else { return [] }
    return members(value, name).compactMap { member in
      if name == "headers", member.key.lowercased() == "authorization" {
        invalid(
          member.keySpan, "secrets are not allowed in this file",
          hint: "use 'tokenFile' or 'headerFiles'")
      }
      switch member.value.content {
      case .number(let digits): return (member.key, digits)
      case .boolean(let flag): return (member.key, String(flag))
      default: return text(member.value, member.key).map { (member.key, $0) }
      }
    }
  }

  private mutating func signer(in server: ConfigValue) -> AWSSigner? {
    guard let value: ConfigValue = server["sigv4"] else { return nil }
    let known: [String] = ["profile", "region", "service"]
    var fields: [String: String] = [:]
    for member in members(value, "sigv4") {
      if known.contains(member.key) {
        fields[member.key] = text(member.value, member.key)
      } else {
        unknown(member, among: known)
      }
    }
    guard let region: String = fields["region"], region.wholeMatch(of: /[a-z0-9-]+/) != nil,
      server["tokenFile"] ?? server["user"] == nil
    else {
      invalid(
        value.span,
        "sigv4 requires 'region', and excludes other credentials")
      return nil
    }
    return AWSSigner(
      service: fields["service"] ?? "aps", region: region, profile: fields["profile"])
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

  private mutating func endpoint(_ value: ConfigValue, named name: String) -> CheckEndpoint? {
    let maps: [String] =
      ["headerFiles", "headers", "sigv4"] + (name == "http" ? [] : ["parameters"])
    var fields: [String: String] = [:]
    for member in members(value, name) where !maps.contains(member.key) {
      if ["token", "password"].contains(member.key) {
        invalid(
          member.keySpan, "secrets are not allowed in this file",
          hint: "put it in a file that only the reconciler can read, and set '\(member.key)File'")
      } else if DaemonFileReader.serverKeys.contains(member.key) {
        fields[member.key] = text(member.value, member.key)
      } else {
        unknown(member, among: DaemonFileReader.serverKeys + maps)
      }
    }
    if (value["user"] == nil) != (value["passwordFile"] == nil) {
      invalid(value.span, "'user' and 'passwordFile' must be set together")
    } else if value["user"] != nil, value["tokenFile"] != nil {
      invalid(value.span, "'tokenFile' can't be combined with 'user'")
    }
    if (value["certFile"] == nil) != (value["keyFile"] == nil) {
      invalid(value.span, "'certFile' and 'keyFile' must be set together")
    }
    let signer: AWSSigner? = signer(in: value)
    guard var server = CheckEndpoint(url: fields["url"] ?? "") else {
      invalid(
        (value["url"] ?? value).span,
        "\(name) requires an HTTP or HTTPS 'url', without credentials or a query string",
        hint: "for example {url: \"https://prometheus.example.com\"}")
      return nil
    }
    server.tokenFile = fields["tokenFile"]
    server.user = fields["user"]
    server.passwordFile = fields["passwordFile"]
    server.tls.authorityFile = fields["caFile"] ?? ""
    server.tls.certificateFile = fields["certFile"] ?? ""
    server.tls.keyFile = fields["keyFile"] ?? ""
    server.headers =
      pairs("headers", in: value) + (fields["tenant"].map { [("X-Scope-OrgID", $0)] } ?? [])
    server.headerFiles = pairs("headerFiles", in: value)
    server.signer = signer
    return server
  }
}
