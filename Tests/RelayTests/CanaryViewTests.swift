import RecordModel
import Store
import Testing

@testable import Relay

struct CanaryViewTests {
  private let store: ReplicaFixture = ReplicaFixture([
    "/app/changed": "1", "/app/deleted": "1", "/app/same": "1",
  ])
  private let view: CanaryView
  private let stream: WatchStream

  init() {
    view = CanaryView(of: store.replica, folders: ["/app/"], settings: ReplicaFixture.settings)
    stream = view.replica.hub.openStream()
    _ = stream.add(WatchRequest(.prefix("/app/")), id: nil)
  }

  /// Returns the events of a revision, which must be one batch with that revision.
  private func events(of batch: ReplicaBatch) throws -> [String] {
    view.follow([batch], through: batch.revision, of: store.replica)
    var batches: [EventBatch] = []
    for case .events(_, let history, _) in try stream.poll() ?? [] { batches += history.batches }
    #expect(batches.count <= 1)
    return batches.flatMap(\.events).map { event in
      guard case .put(let item) = event.change else { return "-\(event.key)" }
      #expect(item.modRevision == batch.revision)
      return "\(item.key)=\(String(decoding: item.value, as: UTF8.self))"
    }.sorted()
  }

  private func stage() throws {
    let batch: ReplicaBatch = try store.stage([
      "/app/changed": "+2", "/app/deleted": "-", "/app/password": "shush",
    ])
    #expect(try events(of: batch) == ["-/app/deleted", "/app/changed=2", "/app/password=(sealed)"])
    #expect(view.replica.newest.item("/app/password")?.value == Array("hush".utf8))
    #expect(view.report.records[0].candidate?.verdict == .accepted)
  }

  @Test func anAbortedRotationHasAnEventWithTheLiveSecret() throws {
    _ = try events(of: store.commit(["/app/password": "live"]))
    try stage()
    let abort: ReplicaBatch = store.unstage()
    view.follow([abort], through: abort.revision, of: store.replica)
    var secrets: [ReplicaItem.Secret?] = []
    for case .events(_, let history, _) in try stream.poll() ?? [] {
      for case .put(let item) in history.batches.flatMap(\.events).map(\.change)
      where item.value == ReplicaItem.hidden {
        secrets.append(view.replica.secret(of: item, at: abort.revision))
      }
    }
    #expect(secrets == [.known(Array("live".utf8))])
  }

  private var isLive: Bool {
    view.replica.newest.items(in: .prefix("/app/"))
      == store.replica.newest.items(in: .prefix("/app/"))
  }

  @Test func aWithdrawalIsOneBatchAndRestoresTheRevisions() throws {
    defer { stream.close() }
    try stage()
    #expect(
      try events(of: store.commit(["/app/same": "3", "/app/changed": "3"])) == ["/app/same=3"])
    #expect(
      try events(of: store.unstage()) == ["-/app/password", "/app/changed=3", "/app/deleted=1"])
    #expect(isLive)
    #expect(view.report.markers == [])
  }

  @Test func aPromotionDeletesNothingTwice() throws {
    defer { stream.close() }
    try stage()
    let promotion: ReplicaBatch = store.unstage([
      "/app/changed": "2", "/app/deleted": nil, "/app/password": "hush",
    ])
    #expect(try events(of: promotion) == ["/app/changed=2", "/app/password=(sealed)"])
    #expect(isLive)
    #expect(view.report.records[0].accepted?.revision == promotion.revision.rawValue)
  }

  @Test func aCandidateOfAnUnknownFormatIsNotServed() throws {
    defer { stream.close() }
    #expect(try events(of: store.stage(["/app/changed": "+2", "/app/same": "?2"])) == [])
    #expect(view.report.records[0].candidate?.verdict == .pending)
  }
}
