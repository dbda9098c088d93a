import ConfigModel
import Foundation
import OutboundHTTP

/// A response of a Git provider that is an error, or that does not come from its API.
///
/// The description names the likely cause, and never contains the request's token.
struct ForgeRefusal: Error, CustomStringConvertible {
  /// Longest part of a response that the description quotes, in bytes.
  private static let quotedBytes: Int = 200

  let status: Int
  let isRateLimit: Bool
  /// See `RequestSender.Outcome.denied`.
  let isDenial: Bool
  /// The pause that the provider asks for; nil if there is none.
  let retryAfter: Duration?
  /// True if the response is a web page, as proxies and sign-in gateways send.
  let isHTML: Bool
  let description: String

  /// - Returns: nil if the API has accepted the request.
  init?(_ response: OutboundResponse, to request: OutgoingRequest, at address: StatusAddress) {
    let body: String = String(decoding: response.body, as: UTF8.self)
    status = response.status
    isHTML = response.isHTML
    guard isHTML || !(200..<300).contains(status) else { return nil }
    isRateLimit = response.isRateLimit
    isDenial = response.isDenial
    retryAfter = RetryDelay.requested(by: response, of: address.kind)
    let cause: String =
      if isRateLimit {
        "the API rate limit is exceeded" + ForgeRefusal.delay(in: response)
      } else if (300..<400).contains(status) {
        ForgeRefusal.redirect(response, of: request, at: address)
      } else if isHTML {
        ForgeRefusal.causeOfPage(status: status, at: address)
      } else {
        ForgeRefusal.cause(of: status, at: address)
      }
    let message: String = isHTML ? "" : ForgeRefusal.message(in: body, for: request)
    description = "HTTP \(status): \(cause)" + (message.isEmpty ? "" : " (\(message))")
  }

  /// True if the API lacks the resource, or doesn't show it to this token.
  var isUndisclosed: Bool { isDenial && !isHTML && [403, 404].contains(status) }

  /// Returns the beginning of a string from a response; nothing if it repeats the request's token.
  static func quote(_ text: String, for request: OutgoingRequest) -> String {
    let hasToken: Bool = request.headers.contains { header in
      guard ["Authorization", "PRIVATE-TOKEN", "DD-API-KEY"].contains(header.name),
        let token: Substring = header.value.split(separator: " ").last
      else { return false }
      return text.lowercased().contains(token.lowercased())
    }
    return hasToken ? "" : oneLine(text, bytes: quotedBytes)
  }

  private static func cause(of status: Int, at address: StatusAddress) -> String {
    switch status {
    case 401: "the token is invalid, expired or revoked"
    case 403: "the token lacks permission for this request in \(address.repository)"
    case 404:
      "not found in \(address.repository) at \(address.api); a private repository also appears "
        + "missing if the token has no access. Check the token, and \(address.settings)"
    case 407: "the proxy requires authentication"
    case 409: "the request conflicts with the current state"
    case 413: "the request is too large"
    case 400, 422: "the Git provider rejected the request as invalid"
    case 423: "the repository is archived or locked"
    case 500...: "the Git provider is unavailable"
    default: "the Git provider rejected the request"
    }
  }

  private static func causeOfPage(status: Int, at address: StatusAddress) -> String {
    let start: String = "\(address.api) responded with HTML instead of JSON; "
    guard status < 500 else { return start + "the Git provider or a proxy is unavailable" }
    return start + "a proxy or sign-in page is in the way, or the API is at another path. "
      + "Check \(address.settings)"
  }

  private static func redirect(
    _ response: OutboundResponse, of request: OutgoingRequest, at address: StatusAddress
  ) -> String {
    // The path and query may contain credentials.
    let location: URL? = response.header("Location").flatMap { URL(string: $0) }
    let host: String = quote(location?.host(percentEncoded: false) ?? "", for: request)
    return "a redirect\(host.isEmpty ? "" : " to " + host) was not followed. "
      + "If the repository was renamed or moved, update \(address.settings)"
  }

  private static func delay(in response: OutboundResponse) -> String {
    if let seconds = response.header("Retry-After").flatMap(Int.init) {
      return "; retry in \(seconds)s"
    }
    let reset: String? = response.header("x-ratelimit-reset") ?? response.header("RateLimit-Reset")
    guard let time = reset.flatMap({ UInt32($0) }) else { return "" }
    return " until \(timestamp(secondsSince1970: Int64(time)))"
  }

  /// Returns the provider's own explanation: the messages in a JSON error, or else the body.
  private static func message(in body: String, for request: OutgoingRequest) -> String {
    guard let json = try? JSONSerialization.jsonObject(with: Data(body.utf8)) as? [String: Any]
    else { return quote(body, for: request) }
    let details: [Any] = json["errors"] as? [Any] ?? []
    let values: [Any?] = [json["message"], json["error_description"] ?? json["error"]] + details
    let parts: [String] = values.compactMap { value in
      guard let object = value as? [String: Any] else {
        return value as? String ?? (value as? [String])?.joined(separator: "; ")
      }
      if let text = object["message"] as? String { return text }
      let data: Data? = try? JSONSerialization.data(
        withJSONObject: object, options: [.sortedKeys, .withoutEscapingSlashes])
      return data.map { String(decoding: $0, as: UTF8.self) }
    }
    return quote(parts.joined(separator: "; "), for: request)
  }
}
