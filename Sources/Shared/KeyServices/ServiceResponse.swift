import Foundation

/// A response of Vault or AWS.
struct ServiceResponse: Sendable {
  /// The error codes after which AWS's clients retry, although the status is 400.
  private static let transientCodes: [String] = [
    "Throttling", "IDPCommunicationError", "RequestLimitExceeded", "RequestTimeout",
  ]
  /// The part of an error's body that is searched for its cause.
  private static let errorBytes: Int = 4_096

  /// The service and its host, for errors.
  var origin: String
  var status: Int
  var body: Data
  var location: String?
  var retryAfter: Duration?

  /// True if the same request may succeed later. Vault responds with 412 until a replica has caught up.
  var isTransient: Bool {
    status == 412 || status == 429 || status >= 500 && status != 501
      || status == 400 && ServiceResponse.transientCodes.contains(where: mentions)
  }

  /// The start of the body. It may repeat the request, so an error must not quote it.
  var errorText: String { String(decoding: body.prefix(Self.errorBytes), as: UTF8.self) }

  func mentions(_ phrase: String) -> Bool { errorText.contains(phrase) }

  func failure(_ reason: String) -> KeyServiceError {
    KeyServiceError("\(origin) returned \(status): \(reason)", isTransient: isTransient)
  }

  func decoded<Content: Decodable>(as type: Content.Type) throws(KeyServiceError) -> Content {
    // The decoder's own error may quote the body.
    guard let content: Content = try? JSONDecoder().decode(type, from: body) else {
      throw KeyServiceError("\(origin) returned a response in an unexpected format")
    }
    return content
  }
}
