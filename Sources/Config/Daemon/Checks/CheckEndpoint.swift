import Foundation
import GitSource
import Identity
import KeyServices
import OutboundHTTP
import TextCoding

/// The address and credentials of a monitoring system. Its files are read for each request, so they can be rotated.
struct CheckEndpoint: Sendable {
  /// The time after which a request counts as unanswered.
  static let timeoutSeconds: Int = 10
  /// A larger response fails the request.
  private static let responseBytes: Int = 1 << 20

  let url: URL
  var tokenFile: String?
  var user: String?
  var passwordFile: String?
  var signer: AWSSigner?
  var tls = TLSSettings()
  var headers: [(name: String, value: String)] = []
  /// Headers whose values are secret, such as API keys, with the paths of their files.
  var headerFiles: [(name: String, value: String)] = []

  /// - Returns: nil unless the URL is HTTP or HTTPS, without credentials or a query.
  init?(url text: String) {
    guard let url = URL(string: text), ["http", "https"].contains(url.scheme),
      url.host?.isEmpty == false, !text.contains(where: "@?#".contains)
    else { return nil }
    self.url = url
  }

  private var client: OutboundClient {
    OutboundClient(
      tls: tls, timeout: .seconds(Self.timeoutSeconds), maxResponseBytes: Self.responseBytes)
  }

  /// Reads the files, so that a mistake in them is reported at startup.
  func checkFiles() throws {
    _ = try credentials()
    try client.checkTLSFiles()
  }

  /// Sends a request with the endpoint's headers and credentials.
  ///
  /// - Returns: the response, and the strings that no message may contain.
  func send(_ plain: OutboundRequest) async throws -> (
    response: OutboundResponse, secrets: [String]
  ) {
    var request: OutboundRequest = plain
    let credentials = try credentials()
    request.headers += headers + credentials.headers
    try await signer?.sign(&request)
    let session: [String] = request.headers.filter { $0.0 == "x-amz-security-token" }.map(\.1)
    return (try await client.send(request), credentials.secrets + session)
  }

  private func credentials() throws -> (headers: [(name: String, value: String)], secrets: [String])
  {
    var headers: [(name: String, value: String)] = try headerFiles.map {
      ($0.name, try SecretFile.read($0.value))
    }
    var secrets: [String] = headers.map(\.value)
    if let tokenFile {
      let token: String = try SecretFile.read(tokenFile)
      headers.append(("Authorization", "Bearer " + token))
      secrets.append(token)
    } else if let user, let passwordFile {
      let password: String = try SecretFile.read(passwordFile)
      let encoded: String = Base64.padded.encode("\(user):\(password)".utf8)
      headers.append(("Authorization", "Basic " + encoded))
      secrets += [password, encoded]
    }
    return (headers, secrets)
  }
}
