import Crypto
import Foundation
import TextCoding

/// A kind of sender of webhooks. Each case lists the header that proves the origin.
public enum ForgeKind: String, Hashable, Sendable, CaseIterable {
  /// `X-Hub-Signature-256: sha256=…`.
  case github
  /// `webhook-signature: v1,…` over the id, the time and the body, made with a signing token. Or
  /// `X-Gitlab-Token`, which is the secret itself.
  case gitlab
  /// `X-Gitea-Signature: …`, or `X-Forgejo-Signature: …`.
  case gitea
  /// `X-Hub-Signature: sha256=…`.
  case bitbucket
  /// `X-Configsync-Signature: sha256=…` over the value of `X-Configsync-Timestamp`, a period and
  /// the body.
  case generic
}

/// Checks that the sender of a webhook knows the secret. Nothing else may read the webhook before.
///
/// Signatures are HMAC-SHA256 in hexadecimal, or in base64 with a signing token of GitLab. Weaker
/// ones, such as SHA-1, are rejected. Comparisons take the same time wherever two values differ.
public struct WebhookVerifier: Sendable {
  /// Largest difference between a webhook's timestamp and the current time, in seconds.
  private static let tolerance: Int64 = 300
  private static let minimumSecretBytes = 8
  /// Largest number of signatures in one `webhook-signature` header that are checked.
  private static let signatures = 4

  public let kind: ForgeKind
  private let secret: SymmetricKey

  /// - Returns: nil if the secret has less than eight bytes.
  public init?(_ kind: ForgeKind, secret: [UInt8]) {
    guard secret.count >= WebhookVerifier.minimumSecretBytes else { return nil }
    self.kind = kind
    self.secret = SymmetricKey(data: secret)
  }

  /// Returns whether the webhook carries a valid signature, or the secret itself.
  ///
  /// - Parameters:
  ///   - header: returns the value of a header by its name, regardless of case; nil if the header
  ///     is missing or there more than once.
  ///   - now: seconds since 1970.
  public func accepts(
    _ body: [UInt8], now: Int64, header: (_ name: String) -> String?
  ) -> Bool {
    switch kind {
    case .github: return isSigned(body, prefixed(header("x-hub-signature-256")))
    case .bitbucket: return isSigned(body, prefixed(header("x-hub-signature")))
    case .gitea:
      // If Gitea sends the JSON as a field of a form, it signs only the JSON.
      return isSigned(
        WebhookVerifier.payload(ofForm: body) ?? body,
        header("x-gitea-signature") ?? header("x-forgejo-signature"))
    case .gitlab:
      // A webhook may have both headers, each with a secret of its own.
      if let signatures = header("webhook-signature"),
        isSigned(body, signatures, now: now, header: header)
      {
        return true
      }
      return header("x-gitlab-token").map(isSecret) ?? false
    case .generic:
      guard let text = header("x-configsync-timestamp"), text.utf8.count <= 16,
        let time = Int64(text),
        abs(time.subtractingReportingOverflow(now).partialValue) <= WebhookVerifier.tolerance
      else { return false }
      return isSigned(
        Array(text.utf8) + [UInt8(ascii: ".")] + body, prefixed(header("x-configsync-signature")))
    }
  }

  /// Returns whether one of the signatures is made with GitLab's signing token
  /// (github.com/standard-webhooks). The token is `whsec_` and the key in base64.
  private func isSigned(
    _ body: [UInt8], _ signatures: String, now: Int64, header: (_ name: String) -> String?
  ) -> Bool {
    guard let id = header("webhook-id"), let stamp = header("webhook-timestamp"),
      stamp.utf8.count <= 16, let time = Int64(stamp),
      abs(time.subtractingReportingOverflow(now).partialValue) <= WebhookVerifier.tolerance
    else { return false }
    let text = secret.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
    let key =
      text.hasPrefix("whsec_")
      ? Data(base64Encoded: String(text.dropFirst(6))).map { SymmetricKey(data: $0) } : secret
    guard let key else { return false }
    let signed = Array("\(id).\(stamp).".utf8) + body
    // There are several signatures while the token is being replaced.
    return signatures.split(separator: " ").prefix(WebhookVerifier.signatures).contains { entry in
      guard entry.hasPrefix("v1,"), let code = Data(base64Encoded: String(entry.dropFirst(3)))
      else { return false }
      return HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: signed, using: key)
    }
  }

  /// Returns the decoded field `payload` of a form; nil if the body is no such form.
  private static func payload(ofForm body: [UInt8]) -> [UInt8]? {
    guard body.starts(with: "payload=".utf8) else { return nil }
    let form = QueryParameters(String(decoding: body, as: UTF8.self))
    return form.isWellFormed ? form["payload"].map { Array($0.utf8) } : nil
  }

  private func prefixed(_ value: String?) -> String? {
    guard let value, value.utf8.starts(with: "sha256=".utf8) else { return nil }
    return String(value.dropFirst("sha256=".count))
  }

  private func isSigned(_ bytes: [UInt8], _ signature: String?) -> Bool {
    guard let signature, let code = WebhookVerifier.bytes(ofHexadecimal: signature) else {
      return false
    }
    return HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: bytes, using: secret)
  }

  /// Returns whether `token` is the secret. It compares HMACs of both, so that the time reveals
  /// neither where they differ nor how long the secret is.
  private func isSecret(_ token: String) -> Bool {
    let random = SymmetricKey(size: .bits256)
    let own = secret.withUnsafeBytes {
      HMAC<SHA256>.authenticationCode(for: Data($0), using: random)
    }
    return HMAC<SHA256>.isValidAuthenticationCode(
      own, authenticating: Data(token.utf8), using: random)
  }

  private static func bytes(ofHexadecimal text: String) -> [UInt8]? {
    guard text.utf8.count == 2 * SHA256.byteCount else { return nil }
    let digits = text.utf8.map { digit -> UInt8? in
      switch digit {
      case 48...57: digit - 48
      case 65...70: digit - 55
      case 97...102: digit - 87
      default: nil
      }
    }
    var bytes: [UInt8] = []
    for place in stride(from: 0, to: digits.count, by: 2) {
      guard let high = digits[place], let low = digits[place + 1] else { return nil }
      bytes.append(high << 4 | low)
    }
    return bytes
  }

  /// Returns the SHA-256 hash by which a repeated delivery is recognized.
  public static func digest(of body: [UInt8]) -> [UInt8] { Array(SHA256.hash(data: body)) }
}
