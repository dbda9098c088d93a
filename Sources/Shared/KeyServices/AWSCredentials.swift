import Crypto
import Foundation

/// Credentials for AWS, and the signature of a request with them (Signature Version 4).
struct AWSCredentials: Sendable {
  private let id: String
  private let secret: SymmetricKey
  private let sessionToken: String?

  init?(id: String?, secret: String?, sessionToken: String?) {
    guard let id, let secret, !id.isEmpty else { return nil }
    (self.id, self.sessionToken) = (id, sessionToken?.isEmpty == true ? nil : sessionToken)
    self.secret = SymmetricKey(data: Array("AWS4\(secret)".utf8))
  }

  /// Finds credentials: in the variables, by a web identity as Kubernetes provides it, or in the shared file.
  init(_ environment: [String: String], tokenService: String) async throws(KeyServiceError) {
    var found = AWSCredentials(
      id: environment["AWS_ACCESS_KEY_ID"], secret: environment["AWS_SECRET_ACCESS_KEY"],
      sessionToken: environment["AWS_SESSION_TOKEN"])
    if found == nil, let role = environment["AWS_ROLE_ARN"],
      let file = environment["AWS_WEB_IDENTITY_TOKEN_FILE"]
    {
      found = try await AWSCredentials.assuming(role, tokenFile: file, at: tokenService)
    }
    guard let found = found ?? AWSCredentials.shared(environment) else {
      throw KeyServiceError(
        "there are no credentials for AWS: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_ROLE_ARN "
          + "and AWS_WEB_IDENTITY_TOKEN_FILE, or write ~/.aws/credentials")
    }
    self = found
  }

  private static func assuming(
    _ role: String, tokenFile: String, at address: String
  ) async throws(KeyServiceError) -> AWSCredentials? {
    var request = try ServiceRequest(to: "AWS STS", at: address)
    request.headers = ["content-type": "application/x-www-form-urlencoded"]
    let token = ServiceRequest.escaped(try PrivateFile.word(in: tokenFile))
    let form =
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=configsync"
      + "&RoleArn=\(ServiceRequest.escaped(role))&WebIdentityToken=\(token)"
    request.body = Data(form.utf8)
    let answer = String(
      decoding: try await request.send { _, _ in "it refuses the role '\(role)'" }, as: UTF8.self)
    func element(_ name: String) -> String? {
      answer.firstRange(of: "<\(name)>").map {
        String(answer[$0.upperBound...].prefix { $0 != "<" })
      }
    }
    return AWSCredentials(
      id: element("AccessKeyId"), secret: element("SecretAccessKey"),
      sessionToken: element("SessionToken"))
  }

  private static func shared(_ environment: [String: String]) -> AWSCredentials? {
    guard
      let path = environment["AWS_SHARED_CREDENTIALS_FILE"]
        ?? environment["HOME"].map({ $0 + "/.aws/credentials" }),
      let text = try? PrivateFile.read(path)
    else { return nil }
    let profile = text.split(whereSeparator: \.isNewline).map { $0.filter { !$0.isWhitespace } }
      .drop { $0 != "[\(environment["AWS_PROFILE"] ?? "default")]" }.dropFirst().prefix {
        !$0.hasPrefix("[")
      }
    func setting(_ name: String) -> String? {
      profile.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }
    return AWSCredentials(
      id: setting("aws_access_key_id"), secret: setting("aws_secret_access_key"),
      sessionToken: setting("aws_session_token"))
  }

  /// Signs a POST to the path `/`, whose headers have names in lower case.
  func sign(_ request: inout ServiceRequest, service: String, region: String, at date: Date) {
    let time = date.ISO8601Format().filter { $0 != "-" && $0 != ":" }
    request.headers["host"] = request.authority
    request.headers["x-amz-date"] = time
    request.headers["x-amz-security-token"] = sessionToken
    let headers = request.headers.sorted(by: <)
    let names = headers.map(\.key).joined(separator: ";")
    let canonical = [
      "POST", "/", "", headers.map { "\($0):\($1)\n" }.joined(), names,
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

extension Sequence<UInt8> {
  var hexadecimal: String { map { String(format: "%02x", $0) }.joined() }
}
