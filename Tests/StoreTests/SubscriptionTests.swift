import TestSupport
import Testing

@testable import Store

/// Tests of the hub's index, which passes over the streams that don't want a change.
struct SubscriptionTests {
  private struct Stream: Identifiable, Equatable {
    var id: Int
  }

  private func change(of key: Key) -> [EventBatch] {
    let event: KeyEvent = KeyEvent(.delete(key, at: Revision(2)), previous: nil)
    return [EventBatch(revision: Revision(2), events: [event])]
  }

  /// Returns a stream's events and its progress, as `event 3` and `progress 4`, up to the first progress.
  private static func log(of stream: WatchStream) async throws -> [String] {
    var log: [String] = []
    while let deliveries: [WatchDelivery] = try await stream.next() {
      for delivery in deliveries {
        switch delivery {
        case .events(_, let history, _): log += history.batches.map { "event \($0.revision)" }
        case .upToDate(_, let revision): log.append("up to date \(revision)")
        case .compacted: return log + ["compacted"]
        case .progress(let revision): return log + ["progress \(revision)"]
        case .created, .refused, .cancelled, .forwarded: break
        }
      }
    }
    return log
  }

  @Test func eachRangeHasOneEntryWhileAnyWatchIsOnIt() {
    var subscriptions: Subscriptions<Stream> = Subscriptions()
    for id in [1, 2, 2, 3] { subscriptions.add(.prefix("a"), of: Stream(id: id)) }
    subscriptions.add(.single("b"), of: Stream(id: 4))
    #expect(subscriptions.ranges == 2 && subscriptions.watches(wanting: "ab") == 4)
    #expect(subscriptions.touched(by: change(of: "c")).streams.isEmpty)
    subscriptions.remove(.prefix("a"), of: 1)
    subscriptions.remove(.prefix("a"), of: 2)
    #expect(subscriptions.touched(by: change(of: "ab")).streams.map(\.id) == [3, 2])
    subscriptions.remove(.prefix("a"), of: 2)
    subscriptions.remove(.prefix("a"), of: 3)
    #expect(subscriptions.ranges == 1 && subscriptions.watches == 1)
    #expect(subscriptions.touched(by: change(of: "ab")).ranges.isEmpty)
  }

  @Test(arguments: [1, 1_023, 389])
  func theIndexStaysBalancedInAnyOrder(stride: Int) {
    func range(_ number: Int) -> KeyRange { .prefix(Key("k\(1_000 + number * stride % 1_024)")) }
    var index: WatchIndex = WatchIndex()
    for number in 0..<1_024 { index.insert(range(number), WatchID(number)) }
    #expect(index.height <= 14)
    for number in 0..<992 { index.remove(range(number), WatchID(number)) }
    #expect(index.height <= 6)
  }

  @Test func aStreamThatWasPassedOverReportsTheNewestRevision() async throws {
    let store: AppliedStore = try AppliedStore()
    let stream: WatchStream = store.hub.openStream()
    defer { stream.close() }
    _ = stream.add(WatchRequest(.single("quiet"), wantsProgress: true), id: nil)
    _ = try await stream.next()
    try store.put("other", "v")
    stream.tellProgress()
    try store.put("other", "v")
    stream.requestProgress()
    #expect(try await Self.log(of: stream) == ["up to date 2", "progress 3"])
    #expect(store.hub.recipients(of: "other") == 0)
  }

  @Test func aChangeOfAnyKeyAnswersAWaitingProgressRequest() async throws {
    let store: AppliedStore = try AppliedStore()
    let stream: WatchStream = store.hub.openStream()
    defer { stream.close() }
    _ = stream.add(WatchRequest(.single("quiet"), from: Revision(4)), id: nil)
    stream.requestProgress()
    _ = try await stream.next()
    for _ in 0..<2 { try store.put("other", "v") }
    #expect(try await Self.log(of: stream) == ["progress 3"])
  }

  @Test func anIdleWatchSurvivesACompactionAndASnapshot() async throws {
    let store: AppliedStore = try AppliedStore()
    let stream: WatchStream = store.hub.openStream()
    defer { stream.close() }
    _ = stream.add(WatchRequest(.single("quiet")), id: nil)
    for _ in 0..<5 { try store.put("other", "v") }
    try store.apply(.compact(Revision(6)))
    store.hub.resynchronize()
    try store.put("quiet", "v")
    stream.requestProgress()
    #expect(try await Self.log(of: stream) == ["event 7", "progress 7"])
  }

  /// Progress must cover no event that is still on its way to the stream.
  @Test func watchesThatBeginDuringWritesMissNothing() async throws {
    let store: AppliedStore = try AppliedStore()
    let hub: WatchHub = store.hub
    let last: Int64 = 601
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<3 {
        group.addTask {
          while hub.current.rawValue < last {
            let start: Int64 = hub.current.rawValue + 1
            let stream: WatchStream = hub.openStream()
            defer { stream.close() }
            _ = stream.add(WatchRequest(.single("k0"), from: Revision(start)), id: nil)
            await Task.yield()
            stream.requestProgress()
            let log: [String] = try await Self.log(of: stream)
            let end: Int64 = try #require(
              log.last?.split(separator: " ").last.flatMap { Int64($0) })
            let expected: [Int64] = (start..<end + 1).filter { $0 % 3 == 0 }
            #expect(Array(log.dropLast()) == expected.map { "event \($0)" })
          }
        }
      }
      defer { group.cancelAll() }
      for revision in 2...last { try store.put(Key("k\(revision % 3)"), "v") }
      try await group.waitForAll()
    }
    #expect(hub.watches == 0 && hub.streams == 0 && hub.recipients(of: "k0") == 0)
  }
}
