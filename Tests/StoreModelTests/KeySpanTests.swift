import StoreModel
import Testing

struct KeySpanTests {
  @Test func aPrefixEndsAfterItsLastKey() {
    #expect(KeySpan(prefix: [1, 2]).end == [1, 3])
    #expect(KeySpan(prefix: [1, 0xff, 0xff]).end == [2])
    #expect(KeySpan(prefix: [0xff]).end == nil)
    #expect(KeySpan(prefix: [1, 2]).contains([1, 2, 0xff]))
    #expect(!KeySpan(prefix: [1, 2]).contains([1, 3]))
  }

  @Test func theEmptyPrefixIsSentAsAllKeys() {
    let span: KeySpan = KeySpan(prefix: [])
    #expect(span.wireKey == [0])
    #expect(span.wireEnd == [0])
  }

  @Test(arguments: [[], [0], [7, 0], [9]] as [[UInt8]])
  func etcdsFormSurvivesARoundTrip(rangeEnd: [UInt8]) {
    let span: KeySpan = KeySpan(key: [7], rangeEnd: rangeEnd)
    #expect(span.wireKey == [7])
    #expect(span.wireEnd == rangeEnd)
  }

  @Test func aKeyDiffersFromTheRangeThatHoldsOnlyIt() {
    let key: KeySpan = KeySpan(key: [7])
    let range: KeySpan = KeySpan(from: [7], to: [7, 0])
    #expect(key != range)
    #expect(key < range)
    #expect(key.isSingleKey && range.isSingleKey)
  }

  @Test func spansIntersect() {
    let span: KeySpan = KeySpan(from: [2], to: [5])
    #expect(span.within(KeySpan(from: [4], to: nil)) == KeySpan(from: [4], to: [5]))
    #expect(span.within(KeySpan(from: [5], to: nil)) == nil)
    #expect(span.within(.all) == span)
  }
}
