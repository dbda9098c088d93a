import NIOHTTP1
import Testing

@testable import Console

struct SignInTests {
  private func location(after page: String) throws -> String {
    let cookie: String = try SignInAttempt(issuer: "default", page: page).cookie()
    let attempt: SignInAttempt = try #require(SignInAttempt(cookie: cookie))
    return SignInAttempt.location(of: attempt)
  }

  @Test(arguments: [
    ("#/cluster", "#/cluster"), ("?a=1#/keys:/a%2Fb/?at=2", "?a=1#/keys:/a%2Fb/?at=2"),
    ("#/é \r\nx: \\", "#/%C3%A9%20%0D%0Ax:%20%5C"), ("//other.example", ""), ("/\\other", ""),
    ("https://other.example/#/", ""), ("../other", ""), ("", ""),
  ])
  func aSignInReturnsOnlyToAPageOfTheConsole(page: String, expected: String) throws {
    #expect(try location(after: page) == "../../../" + expected)
  }

  @Test func theLongestPageFitsACookie() throws {
    let page: String = String(repeating: "#", count: ConsoleLimits.returnPageBytes)
    #expect(try location(after: page).hasSuffix(page))
    #expect(try SignInAttempt(issuer: "default", page: page).cookie().count < 4_000)
    #expect(try location(after: page + "#") == "../../../")
  }

  private static let browser: [(String, String)] = [
    ("User-Agent", "Mozilla/5.0"), ("Accept-Language", "en"),
  ]

  @Test func directRequestsShowNoSignOfAProxy() {
    let requests: [[(String, String)]] = [
      Self.browser + [("Connection", "Keep-Alive")], [("User-Agent", "curl/8")], [],
      [("User-Agent", "Python-urllib/3.11"), ("Connection", "close")],
    ]
    for headers in requests {
      #expect(ProxySigns.first(version: .http1_1, headers: HTTPHeaders(headers)) == nil)
    }
  }

  @Test func relayedRequestsAreRecognized() {
    #expect(ProxySigns.first(version: .http1_0, headers: [:]) == "HTTP/1.0")
    let names: [String] = ["Forwarded", "Via", "X-Forwarded-Proto", "X-Real-IP", "X-Forwarded-For"]
    let requests: [[(String, String)]] =
      names.map { [($0, "")] } + [
        Self.browser, [("User-Agent", "curl/8"), ("Connection", "close")],
      ]
    for headers in requests {
      #expect(ProxySigns.first(version: .http1_1, headers: HTTPHeaders(headers)) != nil)
    }
  }
}
