import ConfigModel
import Foundation
import GitSource
import OutboundHTTP
import TextCoding

/// A server with Prometheus' query API. Its files are read for each query, so they can be rotated.
struct PrometheusServer: Sendable {
  /// The reason why a query has no usable result. It holds no credentials.
  struct Failure: Error {
    var reason: String
  }

  /// The time after which a query counts as unanswered.
  private static let timeoutSeconds: Int = 10
  /// A larger response fails the query.
  private static let responseBytes: Int = 1 << 20
  /// The most bytes of the server's own text in a reason.
  private static let quotedBytes: Int = 200

  private let endpoint: URL
  var tokenFile: String?
  var user: String?
  var passwordFile: String?
  var caFile: String?
  /// The `X-Scope-OrgID` of Mimir, Cortex and similar servers.
  var tenant: String?

  /// - Returns: nil unless the URL is HTTP or HTTPS, without credentials or a query.
  init?(url text: String) {
    guard let url: URL = URL(string: text), ["http", "https"].contains(url.scheme),
      url.host?.isEmpty == false, !text.contains(where: "@?#".contains)
    else { return nil }
    endpoint = url.appendingPathComponent("api/v1/query")
  }

  private var client: OutboundClient {
    OutboundClient(
      caFile: caFile, timeout: .seconds(PrometheusServer.timeoutSeconds),
      maxResponseBytes: PrometheusServer.responseBytes)
  }

  /// Reads the files, so that a mistake in them is reported at startup.
  func checkFiles() throws {
    _ = try credentials()
    try client.checkTLSFiles()
  }

  /// Returns the value of each series of an instant query.
  func values(of query: String) async throws(Failure) -> [Double] {
    let response: OutboundResponse
    let secrets: [String]
    do {
      let credentials: (header: String, secrets: [String])? = try credentials()
      secrets = credentials?.secrets ?? []
      response = try await client.send(request(query, authorization: credentials?.header))
    } catch {
      throw Failure(reason: "can't query Prometheus: \(error)")
    }
    return try PrometheusServer.values(in: response, hiding: secrets)
  }

  func request(_ query: String, authorization: String?) -> OutboundRequest {
    var headers: [(String, String)] = [("Content-Type", "application/x-www-form-urlencoded")]
    if let authorization { headers.append(("Authorization", authorization)) }
    if let tenant { headers.append(("X-Scope-OrgID", tenant)) }
    let unreserved: CharacterSet = CharacterSet(
      charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")
    let encoded: String = query.addingPercentEncoding(withAllowedCharacters: unreserved) ?? ""
    // By default, Thanos answers from the stores that it can reach.
    let form: String =
      "query=\(encoded)&timeout=\(PrometheusServer.timeoutSeconds)s&partial_response=false"
    return OutboundRequest(method: "POST", url: endpoint, headers: headers, body: Data(form.utf8))
  }

  /// Returns the `Authorization` header, and the strings that no message may contain.
  func credentials() throws -> (header: String, secrets: [String])? {
    if let tokenFile {
      let token: String = try SecretFile.read(tokenFile)
      return ("Bearer " + token, [token])
    }
    guard let user, let passwordFile else { return nil }
    let password: String = try SecretFile.read(passwordFile)
    let encoded: String = Base64.padded.encode("\(user):\(password)".utf8)
    return ("Basic " + encoded, [password, encoded])
  }

  /// Reads a response. The result is never empty, and may contain NaN.
  static func values(in response: OutboundResponse, hiding secrets: [String]) throws(Failure)
    -> [Double]
  {
    func quoted(_ text: String?) -> String {
      guard let text, !secrets.contains(where: { text.contains($0) }) else { return "" }
      return ": " + oneLine(text, bytes: quotedBytes)
    }
    // A proxy's error page is no JSON, and is not quoted.
    let body: Body? = try? JSONDecoder().decode(Body.self, from: response.body)
    guard response.status == 200, body?.status != "error" else {
      let hint: String =
        switch response.status {
        case 401, 403: "; check 'tokenFile', or 'user' and 'passwordFile'"
        case 404: "; 'url' must be the server's base URL, without /api/v1/query"
        default: ""
        }
      throw Failure(
        reason: "Prometheus responded with HTTP \(response.status)" + quoted(body?.error) + hint)
    }
    guard let body, body.status == "success", let result: Body.Result = body.data else {
      throw Failure(reason: "the response is not from Prometheus' query API; check the URL")
    }
    // Prometheus 2 lists its style hints among the warnings. Any other warning means missing data.
    if let warning: String = body.warnings?.first(where: { !$0.hasPrefix("PromQL info") }) {
      throw Failure(reason: "the result may be incomplete" + quoted(warning))
    }
    guard let values: [Double] = result.values else {
      throw Failure(reason: "the query must return a scalar or an instant vector of numbers")
    }
    guard !values.isEmpty else { throw Failure(reason: "the query returned no data") }
    return values
  }
}

/// The JSON of a response.
private struct Body: Decodable {
  /// A pair of a time and a number in a string.
  struct Sample: Decodable {
    var number: Double

    init(from decoder: any Decoder) throws {
      var pair: any UnkeyedDecodingContainer = try decoder.unkeyedContainer()
      _ = try pair.decode(Double.self)
      number = Double(try pair.decode(String.self)) ?? .nan
    }
  }

  struct Series: Decodable {
    /// Nil for a native histogram.
    var value: Sample?
  }

  struct Result: Decodable {
    private enum CodingKeys: CodingKey { case resultType, result }

    /// Nil for a result of another type.
    var values: [Double]?

    init(from decoder: any Decoder) throws {
      let fields: KeyedDecodingContainer<CodingKeys> = try decoder.container(
        keyedBy: CodingKeys.self)
      switch try fields.decode(String.self, forKey: .resultType) {
      case "scalar": values = [try fields.decode(Sample.self, forKey: .result).number]
      case "vector":
        let series: [Series] = try fields.decodeIfPresent([Series].self, forKey: .result) ?? []
        let numbers: [Double] = series.compactMap { $0.value?.number }
        values = numbers.count == series.count ? numbers : nil
      default: values = nil
      }
    }
  }

  var status: String
  var error: String?
  var warnings: [String]?
  var data: Result?
}
