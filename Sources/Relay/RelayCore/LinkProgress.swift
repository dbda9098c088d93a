/// Tells a slow link from a dead one. Times are on any monotonic clock.
package struct LinkProgress: Sendable {
  /// The data that counts as progress. Heartbeats alone never add up to this within a timeout.
  private static let stepBytes: Int = 16 << 10
  /// The longest time without a complete message, in case the data belongs to other calls.
  private static let longestMessage: Duration = .seconds(1_800)
  private static let pageBytes: Int = 1 << 20
  private static let mostPageKeys: Int = 5_000
  package static let firstPageKeys: Int = 64

  private let timeout: Duration
  private var mark: (time: Duration, bytes: Int)?

  package init(timeout: Duration) { self.timeout = timeout }

  /// - Parameters:
  ///   - lastMessage: the time of the last complete message.
  ///   - receivedBytes: a running total.
  package mutating func isAlive(lastMessage: Duration, receivedBytes: Int, at now: Duration) -> Bool
  {
    var last: (time: Duration, bytes: Int) = mark ?? (lastMessage, receivedBytes)
    if lastMessage > last.time { last = (lastMessage, receivedBytes) }
    if receivedBytes - last.bytes >= Self.stepBytes { last = (now, receivedBytes) }
    mark = last
    return now - last.time < timeout && now - lastMessage < Self.longestMessage
  }

  /// Returns the number of keys for a page of about `pageBytes`. The etcd API can't limit a page's size.
  package static func pageKeys(afterPageOf keys: Int, bytes: Int) -> Int {
    max(1, min(mostPageKeys, 8 * keys, keys * pageBytes / max(1, bytes)))
  }
}
