import Foundation
import OutboundHTTP
import RecordModel
import TextCoding

/// A server with Prometheus' query API.
struct PrometheusServer: Sendable {
  /// The reason why a query has no usable result. It holds no credentials.
  struct Failure: Error {
    var reason: String
    /// True if the server can't parse or evaluate this query.
    var isInvalidQuery: Bool = false
    /// True if the query matches no series.
    var isEmpty: Bool = false
  }

  /// The most bytes of the server's own text in a reason.
  private static let quotedBytes: Int = 200

  var endpoint: CheckEndpoint
  /// Further parameters of each query. None is sent by default, since some servers refuse unknown ones.
  var parameters: [(name: String, value: String)] = []

  /// Returns the value of each series of an instant query.
  func values(of query: String) async throws(Failure) -> [Double] {
    let result: (response: OutboundResponse, secrets: [String])
    do {
      result = try await endpoint.send(request(query))
    } catch {
      throw Failure(reason: "can't query Prometheus: \(error)")
    }
    return try PrometheusServer.values(in: result.response, hiding: result.secrets)
  }

  func request(_ query: String) -> OutboundRequest {
    let fields: [(String, String)] =
      [("query", query), ("timeout", "\(CheckEndpoint.timeoutSeconds)s")]
      + parameters.map { ($0.name, $0.value) }
    return OutboundRequest(
      method: "POST", url: endpoint.url.appendingPathComponent("api/v1/query"),
      headers: [("Content-Type", "application/x-www-form-urlencoded")],
      body: Data(QueryParameters.text(of: fields).utf8))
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
        reason: "Prometheus responded with HTTP \(response.status)"
          + quoted((body?.error ?? body?.message)?.text)
          + hint,
        // Other failures to execute a query, such as too many samples, have the same status.
        isInvalidQuery: response.status == 400
          || response.status == 422 && body?.error?.text.contains("same labelset") == true)
    }
    guard let body, body.status == "success", let result: Body.Result = body.data else {
      throw Failure(reason: "the response is not from Prometheus' query API; check the URL")
    }
    guard body.isPartial != true else {
      throw Failure(reason: "the server marked the result as partial")
    }
    // Prometheus 2 lists its style hints among the warnings. Any other warning means missing data.
    if let warning: String = body.warnings?.first(where: { !$0.hasPrefix("PromQL info") }) {
      throw Failure(reason: "the result may be incomplete" + quoted(warning))
    }
    guard let values: [Double] = result.values else {
      throw Failure(reason: "the query must return a scalar or an instant vector of numbers")
    }
    guard !values.isEmpty else {
      throw Failure(reason: "the query returned no data", isEmpty: true)
    }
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

  /// A string or, at Google, an object with a message.
  struct Message: Decodable {
    private enum CodingKeys: CodingKey { case message }

    var text: String

    init(from decoder: any Decoder) throws {
      text =
        try (try? String(from: decoder))
        ?? decoder.container(keyedBy: CodingKeys.self).decode(String.self, forKey: .message)
    }
  }

  var status: String?
  var error: Message?
  /// AWS explains a refusal here.
  var message: Message?
  /// VictoriaMetrics sets this instead of a warning.
  var isPartial: Bool?
  var warnings: [String]?
  var data: Result?
}
