import Foundation
import Logging
import RaftLog
import Server
import TestSupport
import Testing

/// Options of a cluster in this process, by default with three members. The ports were free when
/// they were chosen.
struct ClusterFixture: Sendable {
  let folder: TemporaryFolder
  var members: [ServerOptions]

  /// An election timeout that a busy machine doesn't reach. A write that is in flight during an election fails.
  private static let stableElectionMilliseconds: Int = 5_000

  /// - Parameter expectsElections: True if the test stops leaders, and retries its requests.
  init(count: Int = 3, expectsElections: Bool = false) throws {
    let isStable: Bool = count > 1 && !expectsElections
    folder = try TemporaryFolder()
    let ports = try freePorts(count * 2)
    let cluster = (0..<count).map { "m\($0)=http://127.0.0.1:\(ports[$0])" }
      .joined(separator: ",")
    members = (0..<count).map { [folder] index in
      var options = ServerOptions()
      options.name = "m\(index)"
      options.dataDirectory = folder.path + "/m\(index)"
      options.listenPeerURLs = ["http://127.0.0.1:\(ports[index])"]
      options.listenClientURLs = ["http://127.0.0.1:\(ports[count + index])"]
      options.initialCluster = cluster
      options.snapshotCount = 100
      options.heartbeatMilliseconds = 50
      options.electionMilliseconds = isStable ? Self.stableElectionMilliseconds : 500
      options.clientThreads = 1
      // Lowest cost that bcrypt allows, to keep the tests fast.
      options.bcryptCost = 4
      return options
    }
  }

  var endpoints: [String] { members.flatMap(\.listenClientURLs) }

  /// Runs `body` while all members run, and stops them afterwards.
  func run<Result: Sendable>(
    _ body: @escaping @Sendable (RunningCluster) async throws -> Result
  ) async throws -> Result {
    let running = RunningCluster(fixture: self)
    do {
      for index in members.indices { try await running.start(index) }
      try await waitForBootstrap()
      let result = try await body(running)
      await running.stopAll()
      return result
    } catch {
      await running.stopAll()
      throw error
    }
  }

  /// Waits until every founder has been admitted, if all of them run with the same settings. A founder
  /// that a test stopped any earlier would later need both other members for its first start.
  private func waitForBootstrap() async throws {
    let founders: Int = members[0].initialCluster.split(separator: ",").count
    let settings: Set<String> = Set(members.map { $0.initialCluster + $0.initialClusterToken })
    guard members.count == founders, settings.count == 1 else { return }
    let deadline: ContinuousClock.Instant = .now + .patience
    while try members.contains(where: { try DirectoryIdentity.read(in: $0.dataDirectory) == nil }) {
      try #require(.now < deadline, "the cluster was not bootstrapped")
      try await Task.sleep(for: .milliseconds(10))
    }
  }
}

/// Running members, each of which can be stopped and started again.
actor RunningCluster {
  nonisolated let fixture: ClusterFixture
  private var tasks: [Int: Task<Void, any Error>] = [:]

  init(fixture: ClusterFixture) { self.fixture = fixture }

  /// Starts a member, and returns when the member listens.
  ///
  /// - Throws: the error that stopped the member from starting.
  func start(_ index: Int) async throws {
    var logger = Logger(label: "m\(index)") { StreamLogHandler.standardError(label: $0) }
    logger.logLevel = .error
    let member = logger
    let options = fixture.members[index]
    let (started, signal) = AsyncStream.makeStream(of: Void.self)
    let task = Task {
      defer { signal.finish() }
      try await ConfigSyncServer(
        options, logger: member, failStop: { fatalError("\($0)") },
        started: { _ in signal.yield() }
      ).run()
    }
    tasks[index] = task
    for await _ in started { return }
    try await task.value
  }

  /// Stops a member, and waits until its directory is free. A cancelled call may hold the member a moment longer
  /// than its task does.
  func stop(_ index: Int) async {
    await cancel(index)
    let lock = open(fixture.members[index].dataDirectory + "/LOCK", O_RDONLY | O_CLOEXEC)
    guard lock >= 0 else { return }
    let deadline = ContinuousClock.now + .patience
    while flock(lock, LOCK_EX | LOCK_NB) != 0 {
      guard .now < deadline else {
        Issue.record("something still holds the member that was stopped")
        break
      }
      await Task.yield()
    }
    flock(lock, LOCK_UN)
    close(lock)
  }

  private func cancel(_ index: Int) async {
    tasks[index]?.cancel()
    _ = await tasks[index]?.result
    tasks[index] = nil
  }

  func stopAll() async {
    for index in fixture.members.indices { await stop(index) }
  }
}

extension Logger {
  /// Logger without output.
  static var quiet: Logger { Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() } }
}
