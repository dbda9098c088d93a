import Testing

@testable import GitSource

struct TextEncodingTests {
  @Test(
    arguments: [
      ("UTF-16", [0xff, 0xfe, 0xeb, 0], "ë"), ("UTF-16", [0xfe, 0xff, 0, 0xeb], "ë"),
      ("UTF-16LE-BOM", [0xff, 0xfe, 0xeb, 0], "ë"), ("utf-16be-bom", [0xfe, 0xff, 0, 0xeb], "ë"),
      ("utf-16le", [0xeb, 0], "ë"), ("UTF-32", [0xff, 0xfe, 0, 0, 0xeb, 0, 0, 0], "ë"),
      ("ISO-8859-1", [0xeb], "ë"), ("latin1", [0xeb], "ë"), ("windows-1252", [0x80], "€"),
      ("UTF-16", [0xff, 0xfe, 0, 0xd8], nil), ("UTF-8", [0xeb], nil), ("UTF-17", [0x61], nil),
      ("UTF-16", [0xff, 0xfe, 0x31, 0, 0x32], nil), ("UTF-16", [0x31, 0], nil), ("UTF-16", [], ""),
      ("CP1252", [0x80], "€"),
    ] as [(String, [UInt8], String?)])
  func aDeclaredEncodingIsDecoded(name: String, bytes: [UInt8], expected: String?) {
    #expect(String(bytes: bytes, gitEncoding: name) == expected)
  }
}
