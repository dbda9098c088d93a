import Crypto
import Foundation
import TextCoding

/// Credentials for AWS, and the signature of a request with them (Signature Version 4).
struct AWSCredentials: Hashable, Sendable, CustomReflectable {
  private let id: String
  private let secret: SymmetricKey
  private let sessionToken: String?
  /// The time at which temporary credentials expire; nil if it is unknown.
  var expiry: Date?

  var customMirror: Mirror { Mirror(self, children: []) }

  init?(id: String?, secret: String?, sessionToken: String?) {
    guard let id, let secret, !id.isEmpty else { return nil }
    (self.id, self.sessionToken) = (id, sessionToken?.isEmpty == true ? nil : sessionToken)
    self.secret = SymmetricKey(data: Array("AWS4\(secret)".utf8))
  }

  func hash(into hasher: inout Hasher) { hasher.combine(id) }

  /// Signs a POST to the path `/`, whose headers have names in lower case.
  func sign(_ request: inout ServiceRequest, service: String, region: String, at date: Date) {
    let time = date.ISO8601Format().filter { $0 != "-" && $0 != ":" }
    request.headers["host"] = request.authority
    request.headers["x-amz-date"] = time
    request.headers["x-amz-security-token"] = sessionToken
    let headers = request.headers.sorted(by: <)
    let names = headers.map(\.key).joined(separator: ";")
    let canonical = [
      "POST", request.canonicalPath, "", headers.map { "\($0):\($1)\n" }.joined(), names,
      SHA256.hash(data: request.body ?? Data()).hexadecimal,
    ].joined(separator: "\n")
    let scope = [String(time.prefix(8)), region, service, "aws4_request"]
    let key = scope.reduce(secret) { key, part in
      SymmetricKey(data: HMAC<SHA256>.authenticationCode(for: Array(part.utf8), using: key))
    }
    let path = scope.joined(separator: "/")
    let signed =
      "AWS4-HMAC-SHA256\n\(time)\n\(path)\n\(SHA256.hash(data: Array(canonical.utf8)).hexadecimal)"
    let signature = HMAC<SHA256>.authenticationCode(for: Array(signed.utf8), using: key).hexadecimal
    request.headers["authorization"] =
      "AWS4-HMAC-SHA256 Credential=\(id)/\(path), SignedHeaders=\(names), Signature=\(signature)"
  }
}
