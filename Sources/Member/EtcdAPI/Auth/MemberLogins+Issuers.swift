import GRPCServer
package import Store

extension MemberLogins {
  /// The metrics of refused tokens and of the issuers' keys.
  package var metricsText: String { base.refusals.metricsText + base.tokens.issuers.metricsText }

  /// Returns the caller whom an issuer's token proves. A refusal is counted, but not logged.
  package func caller(withIssuerToken text: String) async throws(TokenRefusal) -> Caller {
    do throws(TokenRefusal) {
      guard let token: SignedToken = await offEventLoop({ SignedToken(text) }) else {
        throw TokenRefusal(.malformed, "the issuer's token is not a signed JWT")
      }
      return try await base.tokens.caller(with: token)
    } catch {
      base.refusals.count(error)
      throw error
    }
  }
}
