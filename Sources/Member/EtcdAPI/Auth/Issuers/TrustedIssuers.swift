import Foundation
package import Logging
import MetricsText
package import OpenID

/// The OpenID Connect issuers whose tokens a member accepts, with their keys.
package struct TrustedIssuers: Sendable {
  /// Seconds by which the clocks of an issuer and this member may differ.
  static let leeway: Double = 60

  private let issuers: [IssuerKeys]

  init(_ issuers: [IssuerKeys] = []) { self.issuers = issuers }

  /// Reads the issuers' files, and contacts no issuer.
  ///
  /// - Parameter directory: the data directory, which keeps fetched keys across restarts.
  /// - Throws: `OpenIDError` if a JWKS file or a CA file is unusable.
  package init(_ settings: [IssuerSetting], directory: String, logger: Logger) async throws {
    var issuers: [IssuerKeys] = []
    for setting in settings {
      let client: IssuerClient = try IssuerClient(checking: setting)
      issuers.append(
        try await IssuerKeys(setting, client: client, directory: directory, logger: logger))
    }
    self.issuers = issuers
  }

  var settings: [IssuerSetting] { issuers.map(\.setting) }

  /// Keeps the keys current until the task is cancelled.
  package func run() async {
    await withDiscardingTaskGroup { group in
      for issuer in issuers { group.addTask { await issuer.run() } }
    }
  }

  /// The metrics of the issuers' keys; empty without an issuer.
  package var metricsText: String {
    guard !issuers.isEmpty else { return "" }
    func gauge(_ name: String, _ help: String, _ value: (IssuerKeys.Figures) -> Int) -> String {
      let samples: [MetricFamily.Sample] = issuers.map {
        .init(labels: [("issuer", $0.setting.name)], value: "\(value($0.figures))")
      }
      return MetricFamily(name, .gauge, help, samples).text
    }
    return gauge("configsync_oidc_signing_keys", "Keys that verify the issuer's tokens.", \.keys)
      + gauge("configsync_oidc_keys_refused", "1 if the latest JWKS is corrupt or empty.") {
        $0.isRefused ? 1 : 0
      }
      + gauge("configsync_oidc_fetch_failing", "1 if the issuer's keys can't be refreshed.") {
        $0.isFailing ? 1 : 0
      }
  }

  func knows(_ url: String?) -> Bool { !issuers(at: url).isEmpty }

  func refusal(ofUnknown url: String?) -> TokenRefusal {
    TokenRefusal(
      .issuer, "the token's issuer \(TokenRefusal.quoted(url ?? "")) is not trusted",
      note: "configured issuers: \(TokenRefusal.quoted(issuers.map(\.setting.url)))")
  }

  /// Verifies a token. Checks that need no key come first, so that they cause no fetch.
  func identity(of token: SignedToken, at now: Date) async throws(TokenRefusal) -> IssuerIdentity {
    let candidates: [IssuerKeys] = issuers(at: token.issuer)
    guard !candidates.isEmpty else { throw refusal(ofUnknown: token.issuer) }
    guard
      let issuer: IssuerKeys = candidates.first(where: {
        token.audiences.contains(where: $0.setting.audiences.contains)
      })
    else {
      throw TokenRefusal(
        .audience, "the token is for another audience: \(TokenRefusal.quoted(token.audiences))",
        note: "expected: \(TokenRefusal.quoted(candidates.flatMap(\.setting.audiences)))")
    }
    guard IssuerKeySet.algorithms.contains(token.algorithm) else {
      throw TokenRefusal(
        .algorithm, "the token's algorithm \(TokenRefusal.quoted(token.algorithm)) is not accepted",
        note: "accepted: \(IssuerKeySet.algorithms.joined(separator: ", "))")
    }
    if token.needsExtensions {
      throw TokenRefusal(.malformed, "the token's header requires unsupported extensions")
    }
    try TrustedIssuers.checkTime(of: token, at: now.timeIntervalSince1970)
    try await issuer.verify(token)
    return try IssuerIdentity(of: token, by: issuer.setting)
  }

  private func issuers(at url: String?) -> [IssuerKeys] {
    issuers.filter { url?.utf8.elementsEqual($0.setting.url.utf8) == true }
  }

  private static func checkTime(of token: SignedToken, at now: Double) throws(TokenRefusal) {
    guard let end: Double = token.claims["exp"]?.number else {
      throw TokenRefusal(.claim, "the token has no expiration time ('exp')")
    }
    guard now < end + leeway else { throw .expired(at: end) }
    if let start: Double = token.claims["nbf"]?.number, now <= start - leeway {
      throw TokenRefusal(
        .notYetValid, "the token is not valid before \(TokenRefusal.time(start))",
        note: "check the clocks of the issuer and this member")
    }
  }
}
