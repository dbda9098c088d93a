package import Foundation
package import OutboundHTTP

/// Sends requests to one issuer.
package struct IssuerClient: Sendable {
  package typealias Transport = @Sendable (OutboundRequest) async throws -> OutboundResponse

  /// The issuer's URL.
  package let url: String
  private let transport: Transport

  /// - Parameter caFile: a PEM file with the CAs to trust; nil for those of the system.
  package init(url: String, caFile: String?) {
    let client: OutboundClient = IssuerClient.outbound(caFile: caFile)
    self.init(url: url) { try await client.send($0) }
  }

  /// Creates the client for an issuer, and reports an unusable CA file before the first request.
  package init(checking setting: IssuerSetting) throws(OpenIDError) {
    do {
      try IssuerClient.outbound(caFile: setting.caFile).checkTLSFiles()
    } catch {
      throw OpenIDError("OIDC issuer '\(setting.name)': \(error)")
    }
    self.init(url: setting.url, caFile: setting.caFile)
  }

  package init(url: String, transport: @escaping Transport) {
    self.url = url
    self.transport = transport
  }

  /// Fetches and checks the discovery document.
  package func discover() async throws(OpenIDError) -> Discovery {
    guard let address: URL = Discovery.secureURL(Discovery.address(of: url)) else {
      throw OpenIDError(
        "the issuer's URL must be https://, or http:// on a loopback address, without credentials")
    }
    return try Discovery(parsing: await document(at: address), of: url)
  }

  /// Fetches the issuer's key set.
  ///
  /// - Parameters:
  ///   - keysURL: the URL of the keys; nil to take it from the discovery document.
  ///   - token: is sent only to `keysURL`.
  package func keySet(at keysURL: String?, token: String? = nil) async throws(OpenIDError) -> Data {
    if let keysURL {
      guard let address: URL = Discovery.secureURL(keysURL) else {
        throw OpenIDError("the JWKS URL is not an https:// URL")
      }
      return try await document(at: address, token: token)
    }
    let discovery: Discovery = try await discover()
    return try await document(at: discovery.endpoint(discovery.jwksURI, named: "jwks_uri"))
  }

  /// Sends a request once, and follows no redirect.
  package func send(_ request: OutboundRequest) async throws(OpenIDError) -> OutboundResponse {
    do {
      return try await transport(request)
    } catch {
      throw OpenIDError("the request to \(IssuerClient.display(request.url)) failed: \(error)")
    }
  }

  /// Fetches a document. Only a request without a token follows redirects.
  private func document(at start: URL, token: String? = nil) async throws(OpenIDError) -> Data {
    guard token?.utf8.allSatisfy({ 0x21...0x7e ~= $0 }) != false else {
      throw OpenIDError("the token file must have a single token")
    }
    let credentials: [(String, String)] = token.map { [("Authorization", "Bearer " + $0)] } ?? []
    var address: URL = start
    for _ in 0...OpenIDLimits.redirects {
      let response: OutboundResponse = try await send(
        OutboundRequest(
          method: "GET", url: address,
          headers: [("Accept", "application/json, application/jwk-set+json")] + credentials,
          body: nil))
      if response.status == 200 { return response.body }
      let shown: String = IssuerClient.display(address)
      guard token == nil, [301, 302, 303, 307, 308].contains(response.status),
        let location: String = response.header("Location")
      else { throw OpenIDError("\(shown) responded with HTTP \(response.status)") }
      guard let target: URL = URL(string: location, relativeTo: address),
        let next: URL = Discovery.secureURL(target.absoluteString),
        next.scheme == "https" || address.scheme == "http"
      else { throw OpenIDError("\(shown) redirects to a URL that is not https://") }
      address = next
    }
    throw OpenIDError("\(IssuerClient.display(start)) redirects too many times")
  }

  private static func outbound(caFile: String?) -> OutboundClient {
    OutboundClient(
      caFile: caFile, timeout: OpenIDLimits.timeout, maxResponseBytes: OpenIDLimits.responseBytes)
  }

  /// Returns a URL without its query, which may hold a secret.
  private static func display(_ url: URL) -> String {
    String(url.absoluteString.prefix { $0 != "?" }.prefix(300))
  }
}
