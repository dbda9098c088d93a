import Cluster
import EtcdProtos
import OpenID
import Store
import SwiftProtobuf

extension ConfigurationService {
  /// Answers anyone, since a person needs the issuer before having a token. The console's sign-in
  /// page reveals the same URLs and client IDs. It needs no quorum, so that people can log in during
  /// an outage.
  func login(
    _ request: Configsync_V1_LoginRequest, _ session: Session
  ) async throws -> Configsync_V1_LoginResponse {
    var response: Configsync_V1_LoginResponse = Configsync_V1_LoginResponse()
    response.issuers = base.tokens.issuers.settings.filter(\.signIn).map { setting in
      var issuer: Configsync_V1_LoginResponse.Issuer = Configsync_V1_LoginResponse.Issuer()
      issuer.name = setting.name
      issuer.url = setting.url
      issuer.clientID = setting.cliClientID ?? setting.clientID
      issuer.scopes = setting.scopes
      issuer.usesGroups = setting.groupsClaim != nil
      return issuer
    }
    response.authEnabled = base.member.store.isAuthEnabled
    guard response.authEnabled else { return response }
    do throws(TokenRefusal) {
      guard let user: AuthName = try await session.provenCaller().user else { return response }
      if base.member.store.auth.isLocked(user) {
        throw TokenRefusal(
          .revoked, "the user \(TokenRefusal.quoted(user.description)) is locked out")
      }
      response.user = user.description
    } catch {
      base.refusals.record(error, from: session.audit.address)
      response.refusal = error.clientMessage
    }
    return response
  }
}
