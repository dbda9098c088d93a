import RecordModel
import Records

/// Consumers of one prefix that report to two relays below a third, through the real `ReportTable`.
///
/// It checks invariant 4: a summary never counts an instance as ready that is not.
struct SummaryWorkload {
  private struct Instance {
    var record: ConsumerRecord
    var sequence: UInt64 = 0
    /// Every record that it has had. An instance that was ready for a revision stays so.
    var past: [ConsumerRecord] = []
  }

  private static let prefix: String = "/a/"
  private static let lifetime: Duration = .seconds(30)

  /// The revision of each key's last put, at each revision from 1 on.
  private var history: [[Int: Int64]] = [[0: 1]]
  private var instances: [Instance]
  private var leaves: [ReportTable] = [ReportTable(), ReportTable()]
  private var top: ReportTable = ReportTable()
  private var summaries: UInt64 = 0
  private var now: Duration = .zero
  private var random: SeededRandom
  private(set) var unnamed: Int = 0

  init(seed: UInt64) {
    random = SeededRandom(seed: seed, purpose: "summaries")
    instances = (0..<random.number(in: 2...70)).map {
      Instance(record: ConsumerRecord(instance: "i\($0)", prefix: SummaryWorkload.prefix))
    }
  }

  mutating func run() throws {
    for _ in 0..<12 {
      for _ in 0..<random.spread(1, 12) {
        commit()
        for _ in 0..<random.spread(1, instances.count) {
          act(random.number(in: 0...instances.count - 1))
        }
      }
      if random.happens(permille: 300) { for index in instances.indices { load(index) } }
      now += .seconds(random.spread(1, 20))
      for leaf in leaves.indices where random.happens(permille: 800) { report(leaf) }
      _ = try check()
    }
    for index in instances.indices { load(index) }
    for leaf in leaves.indices { report(leaf) }
    guard try check() == instances.count else {
      throw RelayViolation(5, "the summary never shows that all instances are ready")
    }
  }

  /// Puts or deletes a key, or changes another prefix.
  private mutating func commit() {
    var keys: [Int: Int64] = history[history.count - 1]
    switch random.number(in: 1...6) {
    case 1: keys[random.number(in: 1...4)] = Int64(history.count + 1)
    case 2: keys[random.number(in: 1...4)] = nil
    default: break
    }
    history.append(keys)
  }

  private var position: ConsumerRecord.Position {
    ConsumerRecord.Position(
      revision: Int64(history.count), keys: history[history.count - 1].count, since: "")
  }

  private mutating func act(_ index: Int) {
    switch random.number(in: 1...20) {
    case 1:
      instances[index].record.rejected = position
      instances[index].record.pending = nil
      instances[index].record.reason = "reason \(random.number(in: 1...100))"
      send(index)
    case 2:
      instances[index].record.pending = position.revision
      send(index)
    case 3: leaves[index % 2].interrupt(reporter(index), after: instances[index].sequence)
    default: load(index)
    }
  }

  private mutating func load(_ index: Int) {
    instances[index].record.accepted = position
    instances[index].record.rejected = nil
    instances[index].record.pending = nil
    instances[index].record.reason = nil
    send(index)
  }

  private func reporter(_ index: Int) -> ReportTable.Reporter {
    .init(user: "", id: Int64(index + 1))
  }

  private mutating func send(_ index: Int) {
    instances[index].sequence += 1
    instances[index].past.append(instances[index].record)
    leaves[index % 2].take(
      ConsumerReport(records: [instances[index].record]), number: instances[index].sequence,
      from: reporter(index), lifetime: SummaryWorkload.lifetime, at: now)
  }

  private mutating func report(_ leaf: Int) {
    leaves[leaf].expire(at: now)
    summaries += 1
    let relay: RelayRecord = RelayRecord(name: "zone\(leaf)", prefixes: [], labels: [:])
    top.take(
      leaves[leaf].summary(by: relay) { _ in nil }, number: summaries, from: reporter(1_000 + leaf),
      lifetime: SummaryWorkload.lifetime, at: now)
  }

  /// Checks the top summary for some revisions, and returns the instances that are ready for the newest.
  private mutating func check() throws -> Int {
    top.expire(at: now)
    let relay: RelayRecord = RelayRecord(name: "region", prefixes: [], labels: [:])
    guard let summary: ConsumerRecord = top.summary(by: relay, naming: { _ in nil }).records.first
    else { return 0 }
    let records: [ConsumerRecord] = summary.expanded(lease: 1).map(\.record)
    unnamed += records.count { $0.instances != nil }
    var ready: [ConsumerRecord] = []
    for revision in (0..<5).map({ _ in random.number(in: 1...history.count) }) + [history.count] {
      let keys: [Int: Int64] = history[revision - 1]
      let goal = Adoption.Goal(
        revision: Int64(revision), lastPut: keys.values.max() ?? 0, keys: keys.count)
      let truly: Set<String> = Set(
        instances.filter { $0.past.contains { goal.standing(of: $0) == .ready } }.map(
          \.record.instance))
      ready = records.filter { goal.standing(of: $0) == .ready }
      guard ConsumerRecord.countInstances(of: ready) <= truly.count,
        ready.allSatisfy({ $0.instances != nil || truly.contains($0.instance) })
      else {
        throw RelayViolation(4, "an instance counts as ready for revision \(revision), and is not")
      }
      guard
        goal.standing(of: summary) != .ready
          || records.allSatisfy({ $0.instances != nil || truly.contains($0.instance) })
      else {
        throw RelayViolation(
          4, "an older 'wait' takes all instances for ready at revision \(revision)")
      }
    }
    return ConsumerRecord.countInstances(of: ready)
  }
}
