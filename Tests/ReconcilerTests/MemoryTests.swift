import RecordModel
import TestSupport
import Testing

@testable import Reconciler

/// Tests that the memory of a reconciler does not change the result of its runs.
struct MemoryTests {
  /// Compares a reconciler that does all runs in one store with new ones that do a run each in
  /// another. Both stores get the same changes by other clients.
  @Test(.slow) func aReconcilerThatRemembersEndsWhereANewOneDoes() async throws {
    for seed in 0..<150 {
      var random = SeededRandomNumbers(seed: UInt64(seed))
      let source = SharedSource()
      let (remembered, fresh) = (ModelTarget(), ModelTarget())
      source.change { _ = $0.commit(["a.yaml": "k0: 1\n"]) }
      let lasting = SourceReconciler(source: source, target: remembered, clock: fixedClock())
      for step in 0..<25 {
        let key = Int.random(in: 0..<6, using: &random)
        let kind = Int.random(in: 0..<10, using: &random)
        let lines = (0..<6).filter { _ in Bool.random(using: &random) }
        for (number, target) in [remembered, fresh].enumerated() {
          switch kind {
          case 0: target.put("/a/k\(key)", "by hand \(step)")
          case 1: target.remove("/a/k\(key)")
          case 2...4 where number == 0:
            let content = lines.map { "k\($0): \(step)\n" }.joined()
            source.change { _ = $0.commit(["a.yaml": content.isEmpty ? "k9: 1\n" : content]) }
          case 5:
            // Another reconciler applies the commits first.
            _ = try await SourceReconciler(source: source, target: target, clock: fixedClock())
              .run(ReconcileOptions())
          case 6:
            try await SourceOperator(target, clock: fixedClock()).setSuspended(
              step % 2 == 0, of: "default", by: "Ada", reason: "\(step)")
          case 7:
            let tip = try source.tip()
            _ = try? await SourceOperator(target, clock: fixedClock())
              .reject(tip, of: "default", by: "Ada", reason: "\(step)")
          default: break
          }
        }
        var options = ReconcileOptions()
        options.looksForDrift = kind == 8
        do {
          _ = try await lasting.run(options)
        } catch ReconcileError.fenced {
          // The remembered state had a key that another client has created anew since. The next run
          // reads all keys.
          _ = try await lasting.run(options)
        }
        _ = try await SourceReconciler(source: source, target: fresh, clock: fixedClock())
          .run(options)
      }
      for target in [remembered, fresh] {
        try await SourceOperator(target, clock: fixedClock()).setSuspended(
          false, of: "default", by: "Ada", reason: "the end")
      }
      _ = try await lasting.run(ReconcileOptions())
      _ = try await SourceReconciler(source: source, target: fresh, clock: fixedClock())
        .run(ReconcileOptions())
      #expect(remembered.content == fresh.content, "seed \(seed)")
      #expect(remembered.head() == fresh.head(), "seed \(seed)")
    }
  }
}
