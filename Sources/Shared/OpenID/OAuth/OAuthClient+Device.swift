import Foundation

/// A pending sign-in on another device (RFC 8628, section 3.2).
package struct DeviceAuthorization: Sendable {
  /// Seconds between polls unless the issuer says otherwise, and the increase after `slow_down`.
  static let standardInterval: Int = 5
  /// Upper bound of the seconds for which the client polls, and of those between two polls.
  private static let maxLifetime: Int = 1_800

  /// The page at which the person enters `userCode`.
  package let verificationURL: String
  package let userCode: String
  let deviceCode: String
  let interval: Int
  let lifetime: Int
  let secret: SignInSecret

  init(parsing body: Data, secret: SignInSecret) throws(OpenIDError) {
    let fields: [String: Any] =
      (try? JSONSerialization.jsonObject(with: body)) as? [String: Any] ?? [:]
    // Google names the page `verification_url`, and Entra ID has sent numbers as strings.
    let pages: [String] = ["verification_uri_complete", "verification_uri", "verification_url"]
      .compactMap { fields[$0] as? String }
    func seconds(_ name: String) -> Int? {
      let value: Int? = fields[name] as? Int ?? (fields[name] as? String).flatMap { Int($0) }
      return value.map { min(max($0, 1), DeviceAuthorization.maxLifetime) }
    }
    guard let deviceCode: String = fields["device_code"] as? String,
      let userCode: String = fields["user_code"] as? String,
      let page: URL = pages.compactMap(Discovery.secureURL).first
    else {
      throw OpenIDError(
        "the issuer's device authorization lacks a code or an https:// verification URL")
    }
    self.verificationURL = page.absoluteString
    self.userCode = OAuthRefusal.printable(userCode)
    self.deviceCode = deviceCode
    self.interval = seconds("interval") ?? DeviceAuthorization.standardInterval
    self.lifetime = seconds("expires_in") ?? DeviceAuthorization.maxLifetime
    self.secret = secret
  }
}

/// The device authorization grant (RFC 8628).
extension OAuthClient {
  /// Consecutive polls that may fail for a temporary reason. A further one ends the sign-in.
  private static let maxFailedPolls: Int = 3

  package func authorizeDevice(scopes: [String], discovery: Discovery) async throws
    -> DeviceAuthorization
  {
    let url: URL = try discovery.endpoint(
      discovery.deviceAuthorizationEndpoint, named: "device_authorization_endpoint")
    // The RFC has no PKCE, but Keycloak requires it here if the client enforces it.
    let secret: SignInSecret = SignInSecret()
    let fields: [String: String] = ["client_id": clientID, "scope": scopes.joined(separator: " ")]
    let body: Data = try await post(
      fields.merging(secret.challengeFields) { $1 }, to: url, discovery: discovery)
    return try DeviceAuthorization(parsing: body, secret: secret)
  }

  /// Polls until the person has approved or denied the sign-in, or the code has expired.
  package func awaitApproval(
    of device: DeviceAuthorization, discovery: Discovery,
    sleep: (Duration) async throws -> Void = { try await Task.sleep(for: $0) }
  ) async throws -> (identity: IDToken, refreshToken: String?) {
    let fields: [String: String] = [
      "grant_type": "urn:ietf:params:oauth:grant-type:device_code",
      "device_code": device.deviceCode, "code_verifier": device.secret.verifier,
    ]
    var interval: Int = device.interval
    var waited: Int = 0
    var failures: Int = 0
    while waited < device.lifetime {
      try await sleep(.seconds(interval))
      waited += interval
      let tokens: IssuedTokens
      do {
        tokens = try await requestTokens(fields, discovery: discovery)
      } catch let refusal as OAuthRefusal
        where refusal.code == "authorization_pending" || refusal.code == "slow_down"
      {
        if refusal.code == "slow_down" { interval += DeviceAuthorization.standardInterval }
        failures = 0
        continue
      } catch {
        failures += 1
        guard failures <= OAuthClient.maxFailedPolls, (error as? OAuthRefusal)?.isTemporary ?? true
        else { throw error }
        continue
      }
      return (try tokens.identity(from: issuer.url), tokens.refreshToken)
    }
    throw OpenIDError("the code expired before the sign-in was approved")
  }
}
