import Foundation
import Identity
import OutboundHTTP

/// A request to a service that keeps keys or secrets. Redirections are not followed, since the request
/// carries credentials.
struct ServiceRequest: Sendable {
  /// The service's name, for errors.
  let service: String
  let url: URL
  var headers: [String: String] = [:]
  /// The body of a POST; nil for a GET.
  var body: Data?
  /// The method, if it isn't GET or POST.
  var method: String?
  /// A PEM file with the authorities to trust; nil for those of the system.
  var authoritiesFile: String?
  var clientCertificate: ClientCertificate?
  /// True for a service of this machine or its host, which no proxy can reach.
  private(set) var isDirect: Bool = false

  struct ClientCertificate: Hashable, Sendable {
    var certificateFile: String
    var keyFile: String
  }

  /// - Throws: `KeyServiceError` if the request would cross a network without TLS.
  init(to service: String, at address: String) throws(KeyServiceError) {
    guard let url = URL(string: address), let host = url.host, url.user == nil,
      url.scheme == "https"
        || url.scheme == "http" && ["localhost", "127.0.0.1", "::1"].contains(host)
    else {
      throw KeyServiceError(
        "the address of \(service) must be https://HOST; http:// is allowed only for localhost")
    }
    (self.service, self.url) = (service, url)
  }

  /// Creates a request to an endpoint that provides credentials. The caller has validated its URL.
  init(to service: String, at url: URL) {
    self.service = service
    self.url = url
    isDirect = url.scheme == "http"
  }

  /// The host with its port, as the header `Host` has it.
  var authority: String { (url.host ?? "") + (url.port.map { ":\($0)" } ?? "") }

  /// Sends the request over the network, once.
  func exchange() async -> Result<ServiceResponse, KeyServiceError> {
    var tls: TLSSettings = TLSSettings()
    tls.authorityFile = authoritiesFile ?? ""
    tls.certificateFile = clientCertificate?.certificateFile ?? ""
    tls.keyFile = clientCertificate?.keyFile ?? ""
    let client: OutboundClient = OutboundClient(
      tls: tls, environment: isDirect ? [:] : ProcessInfo.processInfo.environment,
      timeout: KeyServiceLimits.deadline, maxResponseBytes: KeyServiceLimits.bytes)
    let request: OutboundRequest = OutboundRequest(
      method: method ?? (body == nil ? "GET" : "POST"), url: url,
      headers: headers.sorted(by: <).map { ($0, $1) }, body: body)
    let origin: String = "\(service) at \(authority)"
    do {
      let response: OutboundResponse = try await client.send(request)
      return .success(
        ServiceResponse(
          origin: origin, status: response.status, body: response.body,
          location: response.header("Location"),
          retryAfter: response.header("Retry-After").flatMap { UInt32($0) }.map { .seconds($0) }))
    } catch {
      return .failure(
        KeyServiceError(
          "\(origin) can't be reached: \(error)", isTransient: error.kind != .settings))
    }
  }

  mutating func setBody(_ fields: [String: Any]) throws(KeyServiceError) {
    do {
      body = try JSONSerialization.data(withJSONObject: fields, options: .sortedKeys)
    } catch {
      throw KeyServiceError("the request to \(service) can't be encoded as JSON")
    }
  }
}
