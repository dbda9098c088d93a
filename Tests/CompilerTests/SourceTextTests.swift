import ConfigModel
import Testing

@testable import Compiler

struct SourceTextTests {
  /// The bytes on both sides of each boundary in Unicode's table of well-formed sequences.
  private static let leads: [UInt8] = [
    0x80, 0xc1, 0xc2, 0xdf, 0xe0, 0xe1, 0xec, 0xed, 0xee, 0xef, 0xf0, 0xf1, 0xf3, 0xf4, 0xf5, 0xff,
  ]
  private static let seconds: [UInt8] = [0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0]
  private static let tails: [[UInt8]] = [
    [], [0x7f], [0x80], [0xc0], [0xbf, 0x7f], [0xbf, 0x80], [0xbf, 0xc0], [0x80, 0x80, 0x80],
  ]

  @Test(arguments: ["", "seven..", "é and nine more"])
  func aFileIsUTF8IfTheStandardLibrarySaysSo(start: String) {
    for lead in Self.leads {
      for second in Self.seconds {
        for tail in Self.tails {
          let bytes: [UInt8] = Array(start.utf8) + [lead, second] + tail
          var diagnostics: [Diagnostic] = []
          let isAccepted: Bool = SourceText.decode(bytes, file: "a.yaml", &diagnostics) != nil
          #expect(isAccepted == (String(validating: bytes, as: UTF8.self) != nil), "\(bytes)")
        }
      }
    }
  }
}
