import Crypto
import Foundation
import TextCoding

/// An outgoing webhook that reports an event. It is signed like incoming webhooks of the kind
/// `ForgeKind.generic`.
///
/// `X-Configsync-Signature: sha256=HEX` is the HMAC-SHA256 over the value of
/// `X-Configsync-Timestamp`, a period and the body. If an event is sent again,
/// `X-Configsync-Delivery` is the same.
public struct SignedWebhook: Hashable, Sendable {
  private static let minimumSecretBytes = 8

  public let url: String

  /// - Throws: `OutgoingError` if the body would cross a network unencrypted, or if `url` is
  ///   malformed.
  public init(url: String, plainHTTP: PlainHTTP = .thisMachine) throws(OutgoingError) {
    try checkOutgoing(url, plainHTTP: plainHTTP)
    self.url = url
  }

  /// Returns the request for a receiver that checks no signature, such as a chat.
  package func unsignedRequest(_ body: [UInt8], event: String, delivery: String) -> OutgoingRequest
  {
    OutgoingRequest(url, ["X-Configsync-Event": event, "X-Configsync-Delivery": delivery], body)
  }

  /// - Parameters:
  ///   - now: seconds since 1970.
  ///   - delivery: an id of the event, which stays the same if the event is sent again.
  /// - Returns: nil if the secret has less than eight bytes.
  public func request(
    _ body: [UInt8], event: String, delivery: String, secret: String, now: Int64
  ) -> OutgoingRequest? {
    guard secret.utf8.count >= SignedWebhook.minimumSecretBytes else { return nil }
    let code = HMAC<SHA256>.authenticationCode(
      for: Data("\(now).".utf8) + Data(body), using: SymmetricKey(data: Data(secret.utf8)))
    let signature = code.hexadecimal
    return OutgoingRequest(
      url,
      [
        "X-Configsync-Event": event, "X-Configsync-Delivery": delivery,
        "X-Configsync-Timestamp": "\(now)", "X-Configsync-Signature": "sha256=\(signature)",
      ], body)
  }
}
