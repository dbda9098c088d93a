import Reconciler
import RecordModel
import Store

/// A Git branch that grows, and two reconcilers that bring it into the store. Each commit must
/// become one revision, in order and only once.
// Unchecked: a simulation runs in one thread.
final class ReconcilerWorkload: @unchecked Sendable {
  private let world: World
  private let repository: SimulatedRepository = SimulatedRepository()
  private var files: [String: String] = [:]
  private var git: SeededRandom
  /// Decides about access.yaml alone, so that the other files of a seed stay the same.
  private var access: SeededRandom
  /// Clock of the reconcilers. By it, changes are never frozen.
  private let stoppedClock = ReconcilerClock(now: { 0 }, offset: { _, _ in 0 })
  private var random: SeededRandom

  init(_ world: World) {
    self.world = world
    random = SeededRandom(seed: world.options.seed, purpose: "reconciler")
    git = SeededRandom(seed: world.options.seed, purpose: "git")
    access = SeededRandom(seed: world.options.seed, purpose: "access")
    commit()
  }

  /// Adds commits to the branch until the faults end.
  func run() async {
    let clock = SimulatedClock(world: world, owner: nil, driftPermille: 0)
    while !world.isHealing {
      do { try await clock.sleep(for: .milliseconds(random.number(in: 50...1500))) } catch {
        return
      }
      if !world.isHealing, random.happens(permille: 600) { commit() }
    }
  }

  func follow(_ number: Int) async {
    var random = SeededRandom(seed: world.options.seed, purpose: "reconciler \(number)")
    let clock = SimulatedClock(world: world, owner: nil, driftPermille: 0)
    let target = SimulatedTarget(world, number: number)
    let reconciler = SourceReconciler(source: repository, target: target, clock: stoppedClock)
    while !world.isHealing {
      do { try await clock.sleep(for: .milliseconds(random.number(in: 50...1000))) } catch {
        return
      }
      do {
        let report = try await reconciler.run(ReconcileOptions(history: .full))
        if report.applied > 0 { world.checks.count("reconciled runs") }
      } catch {
        // The other reconciler was faster, or there was no answer. The next run reads the position
        // from the store.
        world.checks.count("failed runs")
      }
    }
  }

  /// Runs a reconciler after the faults, and returns a problem unless the store reaches the tip.
  func finish() async -> String? {
    let clock = SimulatedClock(world: world, owner: nil, driftPermille: 0)
    let target = SimulatedTarget(world, number: 9)
    let reconciler = SourceReconciler(source: repository, target: target, clock: stoppedClock)
    for attempt in 1...20 {
      do {
        let report = try await reconciler.run(ReconcileOptions(history: .full))
        return report.head == repository.tip() ? nil : "the reconciler did not reach the tip"
      } catch {
        // The last transaction of another reconciler may still arrive, and a leader may be busy for
        // a moment.
        if attempt == 20 { return "the reconciler fails in a healthy cluster: \(error)" }
        do { try await clock.sleep(for: .milliseconds(100)) } catch { return nil }
      }
    }
    return nil
  }

  /// Returns a problem unless each commit is one revision with its record, the head, and its keys.
  func verdict(_ truth: Truth) -> String? {
    let prefix = "/.configsync/sources/default/commits/"
    var applied: [String] = []
    for change in truth.history {
      let keys = change.events.map(\.key.description)
      let records = keys.filter { $0.hasPrefix(prefix) }
      // A source that stops or continues writes its state record in a revision of its own.
      if keys == [ReservedKeys.state(of: "default")] { continue }
      if records.isEmpty {
        guard
          !keys.contains(where: { $0.hasPrefix("/simulated/") || $0.hasPrefix("/.configsync/") })
        else {
          return "revision \(change.revision) changes managed keys without a commit: "
            + keys.joined(separator: " ")
        }
        continue
      }
      guard records.count == 1, keys.contains("/.configsync/sources/default/head") else {
        return "revision \(change.revision) holds \(records.count) commits, or no head"
      }
      applied.append(String(records[0].dropFirst(prefix.count)))
    }
    let expected = repository.ids.map(\.text)
    return applied == expected
      ? nil : "\(applied.count) commits were applied, in another order than the \(expected.count)"
  }

  private func commit() {
    let number = repository.ids.count + 1
    let file = "simulated/f\(git.number(in: 1...4)).yaml"
    let values = (0...git.number(in: 0...5)).map { "k\($0): \(number)" }
    files[file] = (["c: \(number)"] + values).joined(separator: "\n") + "\n"
    // A commit without any key would be refused.
    let data = files.keys.filter { $0 != "access.yaml" }.sorted()
    if git.happens(permille: 200), data.count > 1 { files.removeValue(forKey: data[0]) }
    if access.happens(permille: 300) { files["access.yaml"] = roles(&access) }
    repository.commit(files)
  }

  /// Returns an access.yaml with up to three roles; nil for none.
  private func roles(_ random: inout SeededRandom) -> String? {
    let count = random.number(in: 0...3)
    guard count > 0 else { return nil }
    var lines = ["apiVersion: configsync/v1", "roles:"]
    var bindings = ["bindings:"]
    for number in 1...count {
      let access = ["read", "write", "readwrite"][random.number(in: 0...2)]
      let folder = random.number(in: 1...4)
      lines.append("  r\(number): [{prefix: /simulated/f\(folder)/, access: \(access)}]")
      bindings.append("  - {role: r\(number), identities: [u\(random.number(in: 1...4))]}")
    }
    return (lines + bindings).joined(separator: "\n") + "\n"
  }
}
