/// The value of `X-Consul-Index`: a revision, followed by 20 bits of the content's hash.
///
/// The revision orders responses, and the hash shows deletions while it ignores changes elsewhere. The index needs no
/// state, so it means the same at every relay.
package struct ConsulIndex: Hashable, Sendable {
  private static let tagBits: UInt64 = 20
  private static let tagMask: UInt64 = 1 << tagBits - 1

  package let rawValue: UInt64

  package init(rawValue: UInt64) { self.rawValue = rawValue }

  package init(revision: Int64, hash: UInt64 = 0) {
    rawValue = UInt64(max(1, revision)) << Self.tagBits | hash & Self.tagMask
  }

  package var revision: Int64 { Int64(rawValue >> Self.tagBits) }

  /// Returns true if a client with this index has the content of another.
  ///
  /// - Parameter lastPut: the latest revision among that content's keys.
  package func hasContent(of other: ConsulIndex, lastPut: Int64) -> Bool {
    (rawValue ^ other.rawValue) & Self.tagMask == 0 && lastPut <= revision
  }
}
