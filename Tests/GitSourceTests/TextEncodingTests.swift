import TestSupport
import Testing

@testable import GitSource

struct TextEncodingTests {
  /// Bytes that make byte order marks, surrogates, and valid and invalid code points.
  private static let alphabet: [UInt8] = [0x00, 0x01, 0x61, 0xd8, 0xdc, 0xfe, 0xff]

  @Test(arguments: ["UTF-16", "utf-16le", "UTF-16BE", "UTF-32", "UTF-32LE", "UTF-32BE", "latin1"])
  func builtinConversionsEqualThoseOfIconv(encoding: String) throws {
    let builtin = try #require(TextEncoding.Builtin(named: encoding))
    var inputs: [[UInt8]] = [[]]
    for _ in 0..<4 {
      inputs = [[]] + inputs.flatMap { start in Self.alphabet.map { start + [$0] } }
    }
    inputs += [[0xff, 0xfe, 0, 0, 0x61, 0, 1, 0], [0, 0, 0xfe, 0xff, 0, 1, 0, 0x61]]
    for bytes in inputs {
      let converted: [UInt8]? = builtin.decode(bytes).map { Array($0.utf8) }
      #expect(converted == TextEncoding.convertWithIconv(bytes, from: encoding), "\(bytes)")
    }
  }

  @Test func otherEncodingsAreLeftToIconv() {
    #expect(TextEncoding.utf8(from: [0x82, 0xa0], in: "SHIFT-JIS") == Array("あ".utf8))
    #expect(TextEncoding.isSupported("SHIFT-JIS"))
    #expect(!TextEncoding.isSupported("UTF-17"))
  }
}
