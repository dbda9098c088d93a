import Foundation
import GRPCServer
import Identity
import KeyServices
import Logging
import NIOHTTP1
import OpenID
import TextCoding

/// An issuer at which people sign in to the console.
struct ConsoleIssuer: Sendable {
  let setting: IssuerSetting
  let client: OAuthClient

  init(_ setting: IssuerSetting) {
    self.setting = setting
    client = OAuthClient(
      issuer: IssuerClient(url: setting.url, caFile: setting.caFile), clientID: setting.clientID,
      authMethod: setting.clientAuthMethod
    ) {
      try setting.clientSecretFile.map(PrivateFile.read)?
        .trimmingCharacters(in: .whitespacesAndNewlines)
    }
  }

  func scopes(_ discovery: Discovery) -> [String] {
    discovery.scopes(configured: setting.scopes, usesGroups: setting.groupsClaim != nil)
  }
}

/// The store's refusal of a token that an issuer has just issued.
package struct SignInRefusal: Error, CustomStringConvertible {
  /// The reason as the person may see it.
  let message: String
  /// The complete reason, for the log.
  package let description: String

  package init(message: String, description: String) {
    self.message = message
    self.description = description
  }
}

/// Single sign-on: the authorization code flow with PKCE. The store verifies the token.
extension Entrance {
  private struct Offer: Encodable {
    struct Button: Encodable {
      var name: String
      var label: String
    }

    var hasIssuer: Bool
    var issuers: [Button]
    var failure: String?
  }

  /// Answers `GET session`: the sign-in buttons, and once the reason why a sign-in has failed.
  func offer(_ request: HTTPRequest) throws -> Reply {
    let buttons: [Offer.Button] = issuers.map(\.setting).map { setting in
      let shown: String? = setting.displayName ?? (issuers.count > 1 ? setting.name : nil)
      return Offer.Button(
        name: setting.name, label: shown.map { "Sign in with \($0)" } ?? "Use single sign-on")
    }
    let failure: String? = cookie("failure", of: request).flatMap { Base64.url.decode($0) }
      .map { String(decoding: $0, as: UTF8.self) }
    var reply: Reply = try .json(
      Offer(hasIssuer: !issuers.isEmpty, issuers: buttons, failure: failure))
    if failure != nil {
      reply.headers.add(name: "set-cookie", value: setting("failure", "; Max-Age=0", for: request))
    }
    return reply
  }

  /// Answers `oidc/start?issuer&page`, which sends the browser to the issuer.
  func startSignOn(_ request: HTTPRequest) async throws -> Reply {
    let query: Query = try Query(request.query)
    let attempt: SignInAttempt = SignInAttempt(
      issuer: query["issuer"] ?? issuers.first?.setting.name ?? "", page: query["page"])
    do {
      return try await redirectToIssuer(attempt, request)
    } catch {
      return failure(error, of: attempt, request)
    }
  }

  /// Answers `oidc/callback`, to which the browser returns.
  func finishSignOn(_ request: HTTPRequest) async -> Reply {
    guard let query: Query = try? Query(request.query), let state: String = query["state"],
      let attempt: SignInAttempt = cookie(Entrance.attemptCookie(state), of: request)
        .flatMap(SignInAttempt.init(cookie:)), attempt.secret.state == state
    else {
      let reason: String =
        "the sign-in did not start in this browser at \(settings.address(asked: request.host)), "
        + "or took more than \(ConsoleLimits.signInSeconds / 60) minutes"
      return failure(OpenIDError(reason), of: nil, request)
    }
    var reply: Reply
    do {
      reply = try await complete(attempt, query, request)
    } catch {
      reply = failure(error, of: attempt, request)
    }
    reply.headers.add(
      name: "set-cookie", value: setting(Entrance.attemptCookie(state), "; Max-Age=0", for: request)
    )
    return reply
  }

  private func redirectToIssuer(_ attempt: SignInAttempt, _ request: HTTPRequest) async throws
    -> Reply
  {
    let issuer: ConsoleIssuer = try issuer(of: attempt)
    let discovery: Discovery = try await issuer.client.issuer.discover()
    let page: String = try issuer.client.authorizationURL(
      for: attempt.secret, scopes: issuer.scopes(discovery), redirectURL: callbackURL(request),
      discovery: discovery)
    let value: String = try attempt.cookie()
    let cookie: String = setting(
      Entrance.attemptCookie(attempt.secret.state),
      "\(value); SameSite=Lax; Max-Age=\(ConsoleLimits.signInSeconds)", for: request)
    return Reply(status: .seeOther, headers: ["location": page, "set-cookie": cookie])
  }

  private func complete(_ attempt: SignInAttempt, _ query: Query, _ request: HTTPRequest)
    async throws -> Reply
  {
    let client: OAuthClient = try issuer(of: attempt).client
    let token: IDToken
    do {
      token = try await client.redeem(
        { query[$0] }, for: attempt.secret, redirectURL: callbackURL(request),
        discovery: client.issuer.discover()
      ).identity
    } catch let refusal as OAuthRefusal where refusal.isWorthRestarting && !attempt.isRestart {
      // The person has a session at the issuer by now, and gets a new code without a prompt.
      return try await redirectToIssuer(attempt.restarted, request)
    }
    let session: String = try await begin(.token(token.text), request)
    return Reply(
      status: .seeOther,
      headers: ["location": SignInAttempt.location(of: attempt), "set-cookie": session])
  }

  /// The reason travels in a cookie, since a link could put any text into the URL.
  private func failure(_ error: any Error, of attempt: SignInAttempt?, _ request: HTTPRequest)
    -> Reply
  {
    failureLog.log(
      "single sign-on failed", level: .notice, key: "\(error)",
      metadata: [
        "issuer": "\(LogLimiter.printable(attempt?.issuer ?? "unknown"))", "error": "\(error)",
      ], to: logger)
    let message: String =
      switch error {
      case let refusal as SignInRefusal: refusal.message
      case is OAuthRefusal, is OpenIDError, is ConsoleError: "\(error)"
      default: "the console can't read its client secret; the server's log has the details"
      }
    let value: String = Base64.url.encode(message.utf8.prefix(ConsoleLimits.signInFailureBytes))
    let cookie: String = setting(
      "failure", "\(value); SameSite=Lax; Max-Age=\(ConsoleLimits.signInSeconds)", for: request)
    let location: String = SignInAttempt.location(of: attempt, otherwise: "#/?issuer=failed")
    return Reply(status: .seeOther, headers: ["location": location, "set-cookie": cookie])
  }

  private func issuer(of attempt: SignInAttempt) throws -> ConsoleIssuer {
    guard let found: ConsoleIssuer = issuers.first(where: { $0.setting.name == attempt.issuer })
    else { throw OpenIDError("this issuer is not configured for sign-in") }
    return found
  }

  private func callbackURL(_ request: HTTPRequest) -> String {
    settings.address(asked: request.host) + "/console/v1/oidc/callback"
  }

  /// Each attempt has its own cookie, so that sign-ins in several tabs don't replace each other.
  private static func attemptCookie(_ state: String) -> String { "attempt-\(state.prefix(8))" }
}
