import Foundation
package import OutboundHTTP
import TextCoding

/// Signs POST requests to any AWS service (Signature Version 4), with the credentials of the environment.
package struct AWSSigner: Sendable {
  private let service: String
  private let region: String
  private let profile: String?

  package init(service: String, region: String, profile: String?) {
    self.service = service
    self.region = region
    self.profile = profile
  }

  /// - Precondition: the URL has no query.
  package func sign(_ request: inout OutboundRequest) async throws(KeyServiceError) {
    let configuration = AWSConfiguration(
      AWSSettings(environment: ProcessInfo.processInfo.environment, profile: profile))
    let session: AWSSession = .shared(
      AWSSession.Identity(
        source: try configuration.credentialSource(),
        tokenService: configuration.endpoint(of: .sts, in: region)))
    var signed = ServiceRequest(to: service, at: request.url)
    signed.body = request.body
    try await session.credentials().sign(
      &signed, service: service, region: region, at: KeyServiceRuntime.current.date())
    request.headers += signed.headers.sorted(by: <).map { ($0.key, $0.value) }
  }
}

extension ServiceRequest {
  /// The path as a signature covers it: encoded a second time.
  var canonicalPath: String {
    let path: String = url.path(percentEncoded: true)
    return path.isEmpty
      ? "/"
      : path.split(separator: "/", omittingEmptySubsequences: false).map(\.asURLComponent).joined(
        separator: "/")
  }
}
