import ConfigSyncClient
import Foundation
import Logging
import Synchronization

/// The clients of `Benchmarks/reload.py`: `reload-bench MODE ENDPOINTS NUMBER`.
@main enum ReloadBench {
  static func main() async throws {
    let arguments = CommandLine.arguments
    guard arguments.count == 4, let number = Int(arguments[3]) else {
      fail("usage: reload-bench MODE ENDPOINTS NUMBER")
    }
    var settings = ConsumerSettings(
      endpoints: arguments[2].components(separatedBy: ","), prefix: "/bench/")
    settings.logger.logLevel = .error
    // A commit that was sent to a killed leader gets no answer, and must not hold up the next ones.
    let timeout = Duration.seconds(arguments[1] == "readers" ? 1 : 60)
    try await withConfigClient(endpoints: settings.endpoints, timeout: timeout) {
      [settings] client in
      let work = Workload(client: client, settings: settings)
      try await work.commit(0)
      switch arguments[1] {
      case "readers": try await work.readers(seconds: number)
      case "latency": try await work.latency(commits: number)
      case "reads": try await work.reads(milliseconds: number)
      case "clients": try await work.clients(count: number, instance: "bench")
      case "silent-clients": try await work.clients(count: number, instance: nil)
      default: fail("unknown mode")
      }
    }
  }
}

func fail(_ message: String) -> Never {
  print("FAILED: \(message)")
  exit(1)
}

/// A prefix of 100 keys, whose values are the number of the commit that has put them.
struct Workload: Sendable {
  typealias Live = LiveConfiguration<[String: Int]>
  static let keys = 100

  let client: ConfigClient
  let settings: ConsumerSettings

  @discardableResult func commit(_ number: Int, keys: Int = Workload.keys) async throws -> Int64 {
    let puts = (0..<keys).map {
      (key: Array("/bench/key\($0)".utf8), value: Array("\(number)".utf8))
    }
    return try await client.commit(.init(fences: [], puts: puts, deletes: [])) ?? 0
  }

  /// Checks every snapshot that 32 threads see while commits change all keys.
  func readers(seconds: Int) async throws {
    let live = try await Live(settings)
    async let _ = live.run()
    let isOver = Atomic(false)
    let reads = Atomic(0)
    async let readers: Void = onThreads(32) {
      var last: Int64 = 0
      while !isOver.load(ordering: .relaxed) {
        let snapshot = live.current
        let (values, first) = (snapshot.value.values, snapshot.value["key0"])
        if values.count != Workload.keys || values.contains(where: { $0 != first }) {
          fail("a mix of revisions")
        }
        if snapshot.revision < last { fail("revision \(snapshot.revision) after \(last)") }
        last = snapshot.revision
        // Threads that never pause would leave the members no processor.
        if reads.add(1, ordering: .relaxed).newValue % 16 == 0 { usleep(20_000) }
      }
    }
    let swaps = Atomic(0)
    async let _ = live.snapshots.reduce(0) { _, _ in swaps.add(1, ordering: .relaxed).newValue }
    var (number, commits, revision): (Int, Int, Int64?) = (0, 0, nil)
    let end = ContinuousClock.now + .seconds(seconds)
    while .now < end || revision == nil {
      number += 1
      // A commit fails while the leader is dead.
      revision = try? await commit(number)
      if revision != nil { commits += 1 }
      try await Task.sleep(for: .milliseconds(5))
    }
    for await snapshot in live.snapshots where snapshot.revision >= revision ?? 0 { break }
    isOver.store(true, ordering: .relaxed)
    await readers
    print(
      "\(reads.load(ordering: .relaxed)) reads, \(commits) commits, \(swaps.load(ordering: .relaxed)) swaps seen: "
        + "no mix, all in order, and the last commit has arrived")
  }

  /// Prints the time from the acknowledgement of a commit to its swap, beside the time of the commit.
  func latency(commits: Int) async throws {
    let live = try await Live(settings)
    async let _ = live.run()
    var (writes, swaps): ([Duration], [Duration]) = ([], [])
    for number in 1...commits {
      let start = ContinuousClock.now
      let revision = try await commit(number)
      let acknowledged = ContinuousClock.now
      for await snapshot in live.snapshots where snapshot.revision >= revision { break }
      swaps.append(.now - acknowledged)
      writes.append(acknowledged - start)
      try await Task.sleep(for: .milliseconds(5))
    }
    for percent in [50, 99] {
      let (swap, write) = (
        swaps.sorted()[commits * percent / 100], writes.sorted()[commits * percent / 100]
      )
      print(
        "p\(percent): swap \(figure(swap / .milliseconds(1))) ms after the acknowledgement, "
          + "\(figure(swap / write)) times the commit's \(figure(write / .milliseconds(1))) ms")
    }
  }

  /// Prints the time of a read beside that of the same snapshot behind a lock, as medians of five rounds.
  func reads(milliseconds: Int) async throws {
    let live = try await Live(settings)
    let (lock, snapshot) = (NSLock(), live.current)
    let mutex = Mutex(snapshot)
    func time(_ threads: Int, _ read: @escaping @Sendable () -> Live.Snapshot) async -> Double {
      let start = ContinuousClock.now
      let count = Atomic(0)
      await onThreads(threads) {
        while .now < start + .milliseconds(milliseconds) {
          for _ in 0..<1000 where read().value.isEmpty { fail("no keys") }
          count.add(1000, ordering: .relaxed)
        }
      }
      return (.now - start) / .nanoseconds(count.load(ordering: .relaxed))
    }
    for threads in [1, 2, 32] {
      var rounds: [[Double]] = []
      for _ in 0..<5 {
        let own = await time(threads) { live.current }
        let plain = await time(threads) { lock.withLock { snapshot } }
        rounds.append([own, own / plain, own / (await time(threads) { mutex.withLock { $0 } })])
      }
      let medians = (0..<3).map { column in figure(rounds.map { $0[column] }.sorted()[2]) }
      print(
        "\(threads) threads: \(medians[0]) ns a read, \(medians[1]) times NSLock's, \(medians[2]) times Mutex's"
      )
    }
  }

  /// Prints the time until all consumers have a change of one key. Each has a connection of its own, and the writer
  /// shares that of the first.
  func clients(count: Int, instance: String?) async throws {
    var settings = settings
    (settings.instance, settings.timeout) = (instance, .seconds(60))
    let (arrivals, arrive) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingOldest(count))
    let follow = { @Sendable [settings] (client: ConfigClient) in
      let live = try await Live(settings, client: client)
      async let _ = live.run()
      for await _ in live.snapshots { arrive.yield() }
    }
    try await withThrowingDiscardingTaskGroup { [settings] group in
      var arrivals = arrivals.makeAsyncIterator()
      for index in 0..<count {
        group.addTask {
          guard index > 0 else { return try await follow(client) }
          try await withConfigClient(
            endpoints: settings.endpoints, timeout: settings.timeout, follow)
        }
        await arrivals.next()
      }
      var times: [Double] = []
      for number in 1...5 {
        try await Task.sleep(for: .seconds(instance == nil ? 1 : 5))
        let start = ContinuousClock.now
        try await commit(number, keys: 1)
        for _ in 0..<count { await arrivals.next() }
        times.append((.now - start) / .seconds(1))
      }
      print(
        "all \(count) have a change after \(times.sorted().map(figure).joined(separator: ", ")) s")
      // The script reads the memory of both sides, and then ends this process.
      fflush(nil)
    }
  }

  private func figure(_ number: Double) -> String { String(format: "%.2f", number) }

  private func onThreads(_ count: Int, _ body: @escaping @Sendable () -> Void) async {
    await withDiscardingTaskGroup { group in
      for _ in 0..<count {
        group.addTask {
          await withCheckedContinuation { done in
            Thread.detachNewThread { done.resume(returning: body()) }
          }
        }
      }
    }
  }
}
