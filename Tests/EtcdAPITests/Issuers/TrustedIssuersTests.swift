import Foundation
import OpenID
import Testing

@testable import EtcdAPI

struct TrustedIssuersTests {
  private let key: IssuerTestKey = IssuerTestKey(id: "k1")

  /// Returns the user and groups of a token, or the cause and the text of its refusal.
  private func outcome(
    _ claims: [String: Any], header: [String: Any] = [:],
    _ change: (inout IssuerSetting) -> Void = { _ in }
  ) async throws -> String {
    let keys: IssuerKeys = try await FakeIssuer(key).keys(change)
    await keys.refresh(at: .now)
    let token: SignedToken = try key.token(claims, header: header)
    do {
      let identity = try await TrustedIssuers([keys]).identity(of: token, at: FakeIssuer.now)
      return ([identity.user] + identity.groups + [identity.missingGroups].compactMap { $0 })
        .joined(separator: "|")
    } catch {
      return "\(error.cause.rawValue): \(error)"
    }
  }

  @Test func eachRefusalNamesItsCause() async throws {
    let cases: [([String: Any], String)] = [
      (["exp": 940], "expired: the token expired at 1970-01-01T00:15:40Z"),
      (["exp": -1e300], "expired: "), (["exp": "never"], "claim: the token has no expiration"),
      (["nbf": 1e300], "not-yet-valid: "), (["exp": 941, "nbf": 1059], "oidc:ada"),
      (["aud": ["a\nb"]], "audience: the token is for another audience: 'a?b' (expected: 'app')"),
      (["aud": NSNull()], "audience: "), (["aud": ["x", "app"]], "oidc:ada"),
      (["iss": FakeIssuer.url + "/"], "issuer: the token's issuer 'https://issuer.test/' is not"),
      (["sub": ""], "claim: the token has no claim 'sub'"), (["sub": 1.5], "claim: "),
      (["sub": 9_007_199_254_740_993], "oidc:9007199254740993"),
    ]
    for (claims, expected) in cases {
      let found: String = try await outcome(claims)
      #expect(found.hasPrefix(expected), "\(found)")
    }
    for algorithm in ["none", "HS256"] {
      #expect(try await outcome([:], header: ["alg": algorithm]).hasPrefix("algorithm: "))
    }
    #expect(try await outcome([:], header: ["crit": ["b64"]]).hasPrefix("malformed: "))
  }

  @Test func readsGroupsInTheShapesOfRealIssuers() async throws {
    let cases: [(String, [String: Any], String)] = [
      ("groups", ["groups": ["a", "", "b c", 7]], "oidc:ada|g:a|g:b c|g:7"),
      ("groups", ["groups": "a"], "oidc:ada|g:a"),
      ("realm_access.roles", ["realm_access": ["roles": ["a"]]], "oidc:ada|g:a"),
      ("https://a.test/groups", ["https://a.test/groups": ["a"]], "oidc:ada|g:a"),
      ("kubernetes.io.namespace", ["kubernetes.io": ["namespace": "a"]], "oidc:ada|g:a"),
      ("groups", [:], "oidc:ada|the token has no claim 'groups'"),
      (
        "groups", ["_claim_names": ["groups": "src1"]],
        "oidc:ada|the issuer left the groups out of the token because there are too many"
      ),
    ]
    for (claim, claims, expected) in cases {
      let found: String = try await outcome(claims) {
        $0.groupsClaim = claim
        $0.groupsPrefix = "g:"
      }
      #expect(found == expected)
    }
    #expect(try await outcome(["groups": ["a"]]) == "oidc:ada|no groups claim is configured")
  }

  @Test func anEmailMustNotBeUnverified() async throws {
    for (flag, isAccepted): (Any, Bool) in [
      (true, true), ("true", true), (NSNull(), true), (false, false), ("false", false),
      ([1], false),
    ] {
      let found: String = try await outcome(["email": "a@b", "email_verified": flag]) {
        $0.usernameClaim = "email"
      }
      #expect(found.hasPrefix(isAccepted ? "oidc:a@b" : "claim: "), "\(flag)")
    }
  }

  @Test func everyRequiredClaimMustMatch() async throws {
    let good: [String: Any] = ["owner": 42, "ref": "refs/tags/v1", "protected": true]
    for (change, isAccepted): ([String: Any], Bool) in [
      ([:], true), (["ref": ["x", "main"]], true), (["ref": "main2"], false),
      (["owner": 421], false), (["owner": NSNull()], false), (["protected": false], false),
    ] {
      let found: String = try await outcome(good.merging(change) { $1 }) {
        $0.requiredClaims = [
          "owner": ["42"], "ref": ["main", "refs/tags/*"], "protected": ["true"],
        ]
      }
      #expect(found.hasPrefix(isAccepted ? "oidc:ada" : "claim: "), "\(change)")
    }
  }

  @Test func theAudienceSelectsAmongIssuersAtOneURL() async throws {
    let people: IssuerKeys = try await FakeIssuer(key).keys()
    let jobs: IssuerKeys = try await FakeIssuer(key).keys {
      $0.clientID = "jobs"
      $0.usernamePrefix = "ci:"
    }
    for keys in [people, jobs] { await keys.refresh(at: .now) }
    for (audience, user) in [("app", "oidc:ada"), ("jobs", "ci:ada")] {
      let identity: IssuerIdentity = try await TrustedIssuers([people, jobs])
        .identity(of: key.token(["aud": audience]), at: FakeIssuer.now)
      #expect(identity.user == user)
    }
  }

  @Test func bearerMayHaveAnyLetterCase() {
    for text in ["Bearer a.b", "bearer a.b", "BEARER  a.b", "a.b"] {
      #expect(IssuerTokens.withoutScheme(text) == "a.b")
    }
    #expect(IssuerTokens.withoutScheme("bearerXa") == "bearerXa")
  }

  @Test func aFloodOfOneCauseDoesNotHideAnother() throws {
    let issuer: FakeIssuer = try FakeIssuer()
    let log: TokenRefusalLog = TokenRefusalLog(logger: issuer.logger)
    for time in 0..<100 { log.record(.expired(at: Double(time)), from: "192.0.2.1") }
    log.record(TokenRefusal(.audience, "another audience"), from: "192.0.2.1")
    #expect((1..<100).contains(issuer.logged("expired at")))
    #expect(issuer.logged("another audience") == 1)
    #expect(log.metricsText.contains(#"configsync_tokens_refused_total{cause="expired"} 100"#))
  }
}
