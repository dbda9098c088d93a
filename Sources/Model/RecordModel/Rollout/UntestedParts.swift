/// The gaps in the evidence for a candidate, as the audit trail, `rollout status` and the console report them.
package struct UntestedParts: Hashable, Sendable {
  /// The staged folders without a canary, and the programs without one in the other folders.
  package var untried: [String]
  package var untriedPrograms: [RolloutRecord.Program]
  /// The programs whose canaries have only reloaded the candidate.
  package var unstarted: [RolloutRecord.Program]
  /// The staged folders that no check has measured.
  package var unchecked: [String]

  /// Collects the gaps of a rollout so far, for those of its staged folders that are included.
  package init(of record: RolloutRecord, where isIncluded: (String) -> Bool = { _ in true }) {
    let idle: [String] = (record.untried ?? []).filter(isIncluded)
    untried = idle
    untriedPrograms = (record.untriedPrograms ?? []).filter {
      isIncluded($0.folder) && !idle.contains($0.folder)
    }
    // After a setback, processes may be starting on the candidate and failing.
    let isFailing: Bool =
      record.phase != .passed && record.prefixes.contains { $0.faults?.lastSetback != nil }
    unstarted = isFailing ? [] : (record.unstarted ?? []).filter { isIncluded($0.folder) }
    unchecked = record.commits.flatMap(\.folders).sorted().filter {
      isIncluded($0) && record.settings.checks(for: $0).isEmpty
    }
  }

  package init(of outcome: RolloutOutcome) {
    untried = outcome.untried ?? []
    untriedPrograms = outcome.untriedPrograms ?? []
    unstarted = outcome.unstarted ?? []
    unchecked = outcome.unchecked ?? []
  }

  /// The folders and programs without a canary, for people; nil if there are none.
  package var withoutCanary: String? {
    let names: [String] = untried + untriedPrograms.map(\.text)
    return names.isEmpty ? nil : names.joined(separator: ", ")
  }

  /// A line for each test that the canaries have not had.
  package var missingTests: [String] {
    [
      ("no process started on the candidate: ", unstarted.map(\.text)),
      ("no check ran: ", unchecked),
    ].filter { !$0.1.isEmpty }.map { $0.0 + $0.1.joined(separator: ", ") }
  }

  /// All gaps of a rollout that has not ended, one on each line.
  package var linesSoFar: [String] {
    (withoutCanary.map { ["untried so far: " + $0] } ?? []) + missingTests
  }
}

extension RolloutOutcome {
  package mutating func note(_ parts: UntestedParts) {
    untried = parts.untried.isEmpty ? nil : parts.untried
    untriedPrograms = parts.untriedPrograms.isEmpty ? nil : parts.untriedPrograms
    unstarted = parts.unstarted.isEmpty ? nil : parts.unstarted
    unchecked = parts.unchecked.isEmpty ? nil : parts.unchecked
  }
}

extension RolloutRecord.Program {
  fileprivate var text: String { "\(name) of \(folder)" }
}
