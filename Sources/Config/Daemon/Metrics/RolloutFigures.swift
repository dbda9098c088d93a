import MetricsText
import RecordModel
import Records

/// The metrics of a source's rollouts.
struct RolloutFigures: Sendable {
  enum Result: String, CaseIterable { case passed, skipped, failed }

  /// The current or failed rollout; nil if there is none.
  private(set) var current: RolloutStatus?
  private(set) var causes: [HealthProblem.Cause] = []
  private var results: [Result: Int] = [:]

  /// Notes the next version of the record.
  ///
  /// - Parameter isActive: false on standby, where the active reconciler counts the results.
  mutating func note(_ rollouts: SourceRollouts, isActive: Bool) {
    let next: RolloutStatus? = rollouts.current
    causes = rollouts.problems.map(\.cause)
    defer { current = next }
    guard isActive, let next, let current,
      current.phase != next.phase || current.record.attempt != next.record.attempt
    else { return }
    switch next.phase {
    case .passed: results[next.record.skip == nil ? .passed : .skipped, default: 0] += 1
    case .failed: results[.failed, default: 0] += 1
    case .baking, .stalled, .approval: break
    }
  }

  /// Returns the metrics of all sources. The gauges are 0 on standby and without a rollout.
  static func families(of sources: [(name: String, state: SourceFigures.State)]) -> [MetricFamily] {
    func gauge(_ name: String, _ help: String, _ value: (RolloutStatus) -> Int) -> MetricFamily {
      MetricFamily(
        "configsync_rollout_" + name, .gauge, help,
        sources.map { source, state in
          .init(labels: [("source", source)], value: "\(state.activeRollout.map(value) ?? 0)")
        })
    }
    return [
      MetricFamily(
        "configsync_rollout_phase", .gauge, "1 for the phase of the source's rollout.",
        sources.flatMap { source, state in
          RolloutRecord.Phase.allCases.map { phase in
            .init(
              labels: [("source", source), ("phase", phase.rawValue)],
              value: state.activeRollout?.phase == phase ? "1" : "0")
          }
        }),
      gauge("step", "The rollout's current step, counted from 1.") { $0.record.step },
      gauge("steps", "The number of steps in the rollout.") { $0.record.settings.steps.count },
      gauge("canaries", "Instances that are selected for the candidate.") { $0.canaries(of: nil) },
      gauge("queued_commits", "Commits waiting behind the rollout.") { $0.record.queueLength },
      MetricFamily(
        "configsync_rollouts_total", .counter, "Finished rollouts, by result.",
        sources.flatMap { source, state in
          Result.allCases.map { result in
            .init(
              labels: [("source", source), ("result", result.rawValue)],
              value: "\(state.rollouts.results[result] ?? 0)")
          }
        }),
    ]
  }
}

extension SourceFigures.State {
  /// The rollout that this process is responsible for.
  var activeRollout: RolloutStatus? { isActive ? rollouts.current : nil }
}
