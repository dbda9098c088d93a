import BinaryCoding
import Testing

/// Compares each scan with the standard library, on all short sequences of a few bytes.
struct ByteScanningTests {
  private static func sequences(of bytes: [UInt8], upTo length: Int) -> [[UInt8]] {
    guard length > 0 else { return [[]] }
    return [[]]
      + sequences(of: bytes, upTo: length - 1).flatMap { rest in bytes.map { [$0] + rest } }
  }

  @Test func aSequenceIsFoundAtEveryOffset() {
    let bytes: [UInt8] = Array("a. ".utf8)
    let patterns: [[UInt8]] = Self.sequences(of: bytes, upTo: 3)
    for text in Self.sequences(of: bytes, upTo: 5) {
      let found: [[UInt8]] = text.withUnsafeBytes { text in
        patterns.filter { text.contains(sequence: $0) }
      }
      #expect(found == patterns.filter { $0.isEmpty || text.firstRange(of: $0) != nil })
    }
  }

  @Test(arguments: ["a", "ab", "abca"]) func aSequenceIsFoundAnywhereInALongText(word: String) {
    let sought = Array(word.utf8)
    let length: Int = 800
    for offset in 0...length {
      var text = [UInt8](repeating: UInt8(ascii: "-"), count: length)
      text.insert(contentsOf: sought, at: offset)
      #expect(text.withUnsafeBytes { $0.contains(sequence: sought) }, "at \(offset)")
      text[offset + sought.count / 2] = UInt8(ascii: "-")
      #expect(text.withUnsafeBytes { !$0.contains(sequence: sought) }, "without, at \(offset)")
    }
  }

  @Test func continuationBytesAreCountedAcrossWords() {
    for middle in Self.sequences(of: [0x7f, 0x80, 0xbf, 0xc0, 0xff], upTo: 3) {
      for padding in 0...16 {
        let text: [UInt8] = [UInt8](repeating: 0x41, count: padding) + middle
        #expect(text.withUnsafeBytes(\.continuationCount) == middle.count { $0 & 0xc0 == 0x80 })
      }
    }
  }
}
