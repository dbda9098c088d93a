import Testing

@testable import GRPCServer

struct HeaderFieldTests {
  private func field(named name: String) -> HeaderField? {
    Array(name.utf8).withUnsafeBufferPointer { HeaderField(name: $0) }
  }

  @Test func knownNamesAreClassified() {
    #expect(field(named: ":path") == .path)
    #expect(field(named: "token") == .metadata(name: "token"))
    #expect(field(named: "content-type") == .contentType)
    #expect(field(named: "configsync-secrets") == .metadata(name: "configsync-secrets"))
  }

  @Test(arguments: ["", "toke", "tokens", "tokem", "Token", "token\0", "te"])
  func similarNamesAreDropped(name: String) {
    #expect(field(named: name) == nil)
  }

  @Test func aPathIsNeverTakenForTheLastOne() {
    var last: LastPath = LastPath()
    for path: String in ["/s/A", "/s/A", "/s/B", "/s/BB", "", "/s/B"] {
      #expect(Array(path.utf8).withUnsafeBufferPointer { last.text(of: $0) } == path)
    }
  }
}
