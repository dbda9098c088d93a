import Testing

@testable import ConfigSyncClient

struct TokenSourceTests {
  @Test(arguments: [
    (true, "192.0.2.1", true), (false, "127.0.0.1", true), (false, "::1", true),
    (false, "192.0.2.1", false), (false, "2001:db8::1", false), (false, "12.7.0.1", false),
  ])
  func onlyAConfidentialConnectionCanBeMatchedWithALogin(
    isSecure: Bool, address: String, isMatched: Bool
  ) {
    let recipient: TokenRecipient = TokenRecipient(isSecure: isSecure, address: address)
    #expect(recipient.cluster == nil)
    recipient.cluster = 7
    #expect(recipient.cluster == (isMatched ? 7 : nil))
  }
}
