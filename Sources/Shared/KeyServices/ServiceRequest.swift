package import Foundation
import OutboundHTTP

/// A request to a service that keeps keys or secrets. Redirections are not followed, since the request
/// carries credentials.
package struct ServiceRequest: Sendable {
  /// The service's name, for errors.
  let service: String
  let url: URL
  package var headers: [String: String] = [:]
  /// The body of a POST; nil for a GET.
  package var body: Data?
  /// A PEM file with the authorities to trust; nil for those of the system.
  var authoritiesFile: String?

  /// - Throws: `KeyServiceError` if the request would cross a network without TLS.
  package init(to service: String, at address: String) throws(KeyServiceError) {
    guard let url = URL(string: address), let host = url.host, url.user == nil,
      url.scheme == "https"
        || url.scheme == "http" && ["localhost", "127.0.0.1", "::1"].contains(host)
    else {
      throw KeyServiceError(
        "the address of \(service) is https://HOST, or http:// on this machine alone")
    }
    (self.service, self.url) = (service, url)
  }

  /// The host with its port, as the header `Host` has it.
  var authority: String { (url.host ?? "") + (url.port.map { ":\($0)" } ?? "") }

  /// Sends the request once, and decodes its answer from JSON.
  ///
  /// - Parameter refusal: explains an answer with another status than 200. It must not quote the body,
  ///   which may repeat the request.
  package func answer<Answer: Decodable>(
    refusal: (_ status: UInt, _ body: Data) -> String
  ) async throws(KeyServiceError) -> Answer {
    let body = try await send(refusal: refusal)
    // The decoder's own error may quote the answer.
    guard let answer = try? JSONDecoder().decode(Answer.self, from: body) else {
      throw KeyServiceError(
        "\(service) at \(authority) gives an answer of another form than expected")
    }
    return answer
  }

  func send(refusal: (_ status: UInt, _ body: Data) -> String) async throws(KeyServiceError) -> Data
  {
    let client = OutboundClient(
      caFile: authoritiesFile, timeout: KeyServiceLimits.deadline,
      maxResponseBytes: KeyServiceLimits.bytes)
    let request = OutboundRequest(
      method: body == nil ? "GET" : "POST", url: url,
      headers: headers.sorted(by: <).map { ($0, $1) }, body: body)
    let response: OutboundResponse
    do {
      response = try await client.send(request)
    } catch {
      throw KeyServiceError(
        "\(service) at \(authority) can't be reached: \(error)",
        isTransient: error.kind != .settings)
    }
    let status: UInt = UInt(response.status)
    let body: Data = response.body
    guard status == 200 else {
      throw KeyServiceError(
        "\(service) at \(authority) answers \(status): \(refusal(status, body))",
        isTransient: status >= 500 || status == 429
          || body.range(of: Data("Throttling".utf8)) != nil)
    }
    return body
  }

  /// Returns a text with `%` escapes for all but the unreserved characters of RFC 3986.
  package static func escaped(_ text: some StringProtocol) -> String {
    text.utf8.map { byte in
      switch Unicode.Scalar(byte) {
      case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
      default: String(format: "%%%02X", byte)
      }
    }.joined()
  }

  mutating func setBody(_ fields: [String: Any]) throws(KeyServiceError) {
    do {
      body = try JSONSerialization.data(withJSONObject: fields, options: .sortedKeys)
    } catch {
      throw KeyServiceError("the request to \(service) can't be written as JSON")
    }
  }
}
