import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf
import TestSupport
import Testing

/// Sends the same random requests to this server and to a real etcd, and compares the answers.
///
/// `DIFFERENTIAL_REQUESTS` sets their number, `DIFFERENTIAL_SEED` the seed.
@Suite(.integration, .serialized)
struct EtcdDifferentialTests {
  static func setting(_ name: String) -> Int? {
    ProcessInfo.processInfo.environment[name].flatMap(Int.init)
  }

  @Test(.enabled(if: EtcdProcess.program != nil, "etcd 3.5 is not installed: run make setup"))
  func everyAnswerIsEtcds() async throws {
    let etcd = try EtcdProcess(
      program: try #require(EtcdProcess.program), operations: RandomRequests.operations)
    defer { if let panic = etcd.stop() { Issue.record("etcd has ended: \(panic)") } }
    let reference = etcd.endpoint
    let count = EtcdDifferentialTests.setting("DIFFERENTIAL_REQUESTS") ?? 5000
    try await ClusterFixture(count: 1).run { cluster in
      try await EtcdDifferentialTests.compare(
        cluster.fixture.endpoints[0], with: reference, count: count)
    }
  }

  /// Sends requests to two empty servers, and records an issue at the first difference.
  static func compare(_ endpoint: String, with reference: String, count: Int) async throws {
    let seed = EtcdDifferentialTests.setting("DIFFERENTIAL_SEED") ?? 1
    var requests = RandomRequests(seed: UInt64(seed))
    var sent = 0
    while sent < count, !Task.isCancelled {
      let last = min(count, sent + EtcdDifferentialTests.requestsOfAConnection)
      let own = try ServerUnderTest(endpoint)
      let other = try ServerUnderTest(reference)
      let isEqual = try await withThrowingTaskGroup(of: Void.self) { group in
        for server in [own, other] {
          group.addTask { try await server.client.runConnections() }
        }
        if sent == 0 {
          await other.untilItLeads()
          await own.untilItLeads()
        }
        var isEqual = await EtcdDifferentialTests.compare(
          own, with: other, sent + 1...last, &requests)
        if isEqual {
          isEqual = await EtcdDifferentialTests.compareWatches(own, other, &requests)
        }
        for server in [own, other] { server.client.beginGracefulShutdown() }
        try await group.waitForAll()
        return isEqual
      }
      guard isEqual else { return }
      sent = last
    }
  }

  /// Limit of requests on a connection. etcd resets the stream of each failed call, and after 200
  /// resets the client takes them for an attack and closes the connection.
  private static let requestsOfAConnection = 100

  private static func compare(
    _ own: ServerUnderTest, with reference: ServerUnderTest, _ numbers: ClosedRange<Int>,
    _ requests: inout RandomRequests
  ) async -> Bool {
    for number in numbers {
      let isEqual = await compareAnswers(own, reference, requests.next(), &requests)
      guard isEqual else {
        Issue.record("that was request \(number)")
        return false
      }
    }
    return true
  }
}

extension EtcdDifferentialTests {
  /// Creates the same watches on both servers, changes keys, and compares the events of each watch.
  private static func compareWatches(
    _ own: ServerUnderTest, _ other: ServerUnderTest, _ requests: inout RandomRequests
  ) async -> Bool {
    // After the compaction, this is the oldest revision that can be read.
    let compacted = requests.revision
    _ = await own.answer(.compact(.with { $0.revision = compacted }))
    _ = await other.answer(.compact(.with { $0.revision = compacted }))
    for _ in 0..<15 {
      let isEqual = await compareAnswers(own, other, requests.nextChange(), &requests)
      guard isEqual else { return false }
    }
    let (ours, theirs) = (WatchedStream(), WatchedStream())
    return await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await ours.run(on: own) }
      group.addTask { try await theirs.run(on: other) }
      defer { group.cancelAll() }
      for number in 1...6 {
        let request = requests.watch(compacted: compacted, isLast: number == 6)
        guard await isSame("\(request)", ours.ask(request), theirs.ask(request)) else {
          return false
        }
      }
      let changes = (0..<25).map { _ in requests.nextChange() } + RandomRequests.everyKey
      for change in changes {
        let isEqual = await compareAnswers(own, other, change, &requests)
        guard isEqual else { return false }
      }
      await ours.settle()
      await theirs.settle(like: ours.told)
      for id in Set(ours.told.keys).union(theirs.told.keys).sorted() {
        let (found, expected) = (ours.told[id] ?? [], theirs.told[id] ?? [])
        guard
          isSame(
            "watch \(id)", found.joined(separator: "\n"), expected.joined(separator: "\n"))
        else { return false }
      }
      return true
    }
  }

  private static func isSame(_ what: String, _ found: String, _ expected: String) -> Bool {
    guard found != expected else { return true }
    Issue.record(
      """
      \(what)
      --- this server
      \(found)
      --- etcd
      \(expected)
      """)
    return false
  }

  private static func compareAnswers(
    _ own: ServerUnderTest, _ reference: ServerUnderTest, _ request: AnyRequest,
    _ requests: inout RandomRequests
  ) async -> Bool {
    async let ours = own.answer(request)
    async let theirs = reference.answer(request)
    let (found, expected) = await (ours, theirs)
    if let revision = expected.revision, revision > 0 { requests.revision = revision }
    return isSame("\(request)", found.text, expected.text)
  }
}

extension ServerUnderTest {
  /// Returns when the server answers a linearizable read, or after 200 tries.
  func untilItLeads() async {
    // Until the server listens, each try would fail at once. If it never does, the test's requests say so.
    var patient = CallOptions.defaults
    (patient.waitForReady, patient.timeout) = (true, .seconds(120))
    _ = try? await Etcdserverpb_Maintenance.Client(wrapping: client).status(
      .init(), options: patient)
    for _ in 0..<200 {
      let found = await answer(.range(.with { $0.key = Data([1]) }))
      if found.revision != nil { return }
    }
  }
}
