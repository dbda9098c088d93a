import Foundation
import OpenID
import OutboundHTTP
import Testing

struct IssuerClientTests {
  private static let issuer: String = "https://issuer.test/realms/a"
  private static let document: String = issuer + "/.well-known/openid-configuration"

  /// Returns a client whose requests are answered from a table, and never reach a network.
  private func client(_ url: String = issuer, _ responses: [String: OutboundResponse])
    -> IssuerClient
  {
    IssuerClient(url: url) { responses[$0.url.absoluteString] ?? OutboundResponse(status: 404) }
  }

  private func body(_ text: String) -> OutboundResponse {
    OutboundResponse(status: 200, body: Data(text.utf8))
  }

  private func discovery(_ issuer: String = issuer, keys: String = "https://keys.test/k")
    -> OutboundResponse
  {
    body(#"{"issuer": "\#(issuer)", "jwks_uri": "\#(keys)"}"#)
  }

  private func redirect(_ location: String) -> OutboundResponse {
    OutboundResponse(status: 302, headers: [("location", location)])
  }

  private func failure(of client: IssuerClient) async -> String {
    await #expect(throws: OpenIDError.self) { try await client.keySet(at: nil) }?.description ?? ""
  }

  @Test(arguments: [issuer, issuer + "/"])
  func findsTheKeysOfAnIssuerWithAPath(url: String) async throws {
    let client = client(url, [Self.document: discovery(url), "https://keys.test/k": body("keys")])
    #expect(try await client.keySet(at: nil) == Data("keys".utf8))
  }

  @Test func aConfiguredJWKSURLNeedsNoDiscovery() async throws {
    let client = client(Self.issuer, ["https://keys.test/k": body("keys")])
    #expect(try await client.keySet(at: "https://keys.test/k") == Data("keys".utf8))
  }

  @Test func followsRedirectsOfPublicDocuments() async throws {
    let client = client(
      Self.issuer,
      [
        Self.document: discovery(), "https://keys.test/k": redirect("/k/"),
        "https://keys.test/k/": body("keys"),
      ])
    #expect(try await client.keySet(at: nil) == Data("keys".utf8))
  }

  @Test func aTokenGoesOnlyToTheJWKSURL() async throws {
    let (keys, moved) = (body("keys"), redirect("/k"))
    let client = IssuerClient(url: Self.issuer) { request in
      let hasToken: Bool = request.headers.contains { $0 == ("Authorization", "Bearer own") }
      guard hasToken else { return OutboundResponse(status: 401) }
      return request.url.path == "/k" ? keys : moved
    }
    #expect(try await client.keySet(at: "https://keys.test/k", token: "own") == Data("keys".utf8))
    let error = await #expect(throws: OpenIDError.self) {
      try await client.keySet(at: "https://keys.test/old", token: "own")
    }
    #expect(error?.description.hasSuffix("HTTP 302") == true)
  }

  @Test func namesTheCauseOfAFailure() async {
    let cases: [(OutboundResponse, String)] = [
      (discovery(Self.issuer + "/"), "including a trailing slash"),
      (discovery(keys: "http://keys.test/k"), "is not an https:// URL"),
      (discovery(keys: "http://127.0.0.1:1/k"), "is not an https:// URL"),
      (discovery(keys: ""), "has no jwks_uri"),
      (
        discovery(keys: "https://keys.test/k?secret"), "https://keys.test/k responded with HTTP 404"
      ),
      (body("<html>secret</html>"), "is not a discovery document"),
      (OutboundResponse(status: 503), "HTTP 503"),
      (redirect("http://127.0.0.1:1/"), "not https://"),
      (redirect(Self.document), "too many times"),
    ]
    for (response, expected) in cases {
      let message: String = await failure(of: client(Self.issuer, [Self.document: response]))
      #expect(message.contains(expected) && !message.contains("secret"), "\(message)")
    }
    #expect(await failure(of: client("http://issuer.test", [:])).contains("must be https://"))
  }
}
