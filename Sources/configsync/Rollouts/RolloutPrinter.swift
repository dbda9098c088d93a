import Compiler
import RecordModel
import Records
import TextCoding

/// Prints a rollout for people.
struct RolloutPrinter {
  var rollout: RolloutStatus
  var style: HumanRenderer.Style

  private var record: RolloutRecord { rollout.record }

  func show() {
    let headline: String = printableLine("source \(rollout.source): \(rollout.description())")
    print(rollout.isUnhealthy ? style.red(headline) : headline)
    print(
      "started \(printableLine(ago(record.startedAt))); the live commit was \(record.base.short)")
    for table in [commits, steps, prefixes, evidence, checks] where table.count > 1 {
      print()
      printTable(table.map { $0.map(printableLine) })
    }
    if !notes.isEmpty { print() }
    for note in notes { print(printableLine(note)) }
    let unlisted: Int = record.queueLength - record.queue.count
    if unlisted > 0 { print("\nand \(counted(unlisted, "more queued commit"))") }
    if let problem = rollout.problem, rollout.phase == .failed {
      print("\nfix: \(printableLine(ClusterOptions.addressing(problem.fix)))")
    }
    if rollout.phase == .approval { printApprovals() }
  }

  /// The lines about the instances that don't try the candidate, and about what is untested.
  private var notes: [String] {
    let visitors: [String] = record.prefixes.compactMap { found in
      found.visitors.map {
        "visitors of \(found.prefix), never canaries: \($0.joined(separator: ", "))"
      }
    }
    return visitors + (rollout.phase == .failed ? [] : UntestedParts(of: record).linesSoFar)
  }

  private func printApprovals() {
    print()
    for entry in rollout.unapproved {
      print(
        ClusterOptions.addressing(
          "to approve: configsync rollout approve \(entry.commit.short)", source: rollout.source)
      )
    }
  }

  private var commits: [[String]] {
    func row(_ entry: RolloutRecord.Commit, _ state: String) -> [String] {
      [entry.commit.short, state, entry.author, entry.subject]
    }
    // The commits before a failed one continue on their own, and may be live by now.
    let staged: [[String]] = record.commits.drop {
      $0.commit != record.failure?.commit ?? $0.commit
    }.map { entry in
      guard rollout.phase == .failed else { return row(entry, "staged") }
      return row(entry, entry.commit == record.failure?.commit ? "failed" : "withdrawn")
    }
    return [["COMMIT", "STATE", "AUTHOR", "SUBJECT"]] + staged
      + record.queue.map { row($0, rollout.phase == .failed ? "held" : "queued") }
  }

  private var steps: [[String]] {
    [["STEP", "STATE", "TARGET"]]
      + record.settings.steps.enumerated().map { index, step in
        [String(index + 1), state(ofStep: index + 1), step.summary]
      }
  }

  private func state(ofStep number: Int) -> String {
    if number < record.step { return "done" }
    if record.skip != nil, rollout.phase == .passed { return "skipped" }
    if number > record.step { return rollout.phase == .failed ? "-" : "pending" }
    let time: String = "\(timeText(record.healthySeconds)) of \(timeText(record.bakeSeconds))"
    return switch rollout.phase {
    case .baking: record.bakeSeconds > 0 ? "baking, \(time)" : "starting"
    case .stalled: "stalled, \(time)"
    case .approval: "awaiting approval"
    case .passed: "done"
    case .failed: "failed"
    }
  }

  private var prefixes: [[String]] {
    [["PREFIX", "INSTANCES", "SELECTED", "ACCEPTED", "REJECTED", "LOST", "UNSUPPORTED"]]
      + record.prefixes.map { found in
        [found.prefix]
          + [
            found.instances, found.selected, found.accepted, found.rejected, found.lost,
            found.unsupported,
          ].map { String($0) }
      }
  }

  private var evidence: [[String]] {
    [["PREFIX", "WHOLE BAKE", "SETBACKS", "CANARIES OF THIS STEP"]]
      + record.prefixes.compactMap { found in
        found.canaries.map { canaries in
          let names: [String] = canaries.map {
            "\($0.instance) (\(timeText((record.elapsedSeconds ?? 0) - $0.since)))"
          }
          return [
            found.prefix, found.provenBy ?? "not yet",
            String(found.faults?.setbacks ?? 0),
            names.isEmpty ? "-" : names.joined(separator: ", "),
          ]
        }
      }
  }

  private var checks: [[String]] {
    [["CHECK", "PREFIX", "VALUE", "MAX", "RESULT"]]
      + record.checks.map { check in
        [
          check.name, check.folder, check.value.map { "\($0)" } ?? "-",
          check.max.map { "\($0)" } ?? "-",
          check.result.rawValue + (check.reason.map { ": \($0)" } ?? ""),
        ]
      }
  }
}

private func timeText(_ seconds: Int) -> String {
  seconds <= 0 ? "0s" : Duration.seconds(seconds).roundedText
}

extension RolloutSettings.Step {
  /// The step for people, such as "25% under /production/ with zone=a, bake 10m, then approval".
  var summary: String {
    let share: String = Int(exactly: percent).map { String($0) } ?? "\(percent)"
    let pairs: [String] = labels.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
    return "\(share)% of instances" + (under.map { " under \($0)" } ?? "")
      + (except.map { " except \($0.joined(separator: ", "))" } ?? "")
      + (pairs.isEmpty ? "" : " with " + pairs.joined(separator: ","))
      + ", bake \(timeText(bakeSeconds))" + (approval ? ", then approval" : "")
  }
}

extension RolloutOutcome {
  /// The way through the gate for people, such as "rollout skipped by ada: incident 42".
  var summary: String {
    let cause: String = reason.map { ": \($0)" } ?? ""
    return switch result {
    case .passed:
      "rollout passed" + (UntestedParts(of: self).withoutCanary.map { ", untried for " + $0 } ?? "")
        + (by.map { ", approved by \($0)" } ?? "") + cause
    case .skipped: "rollout skipped" + (by.map { " by \($0)" } ?? "") + cause
    case .reverted: "applied without a rollout: it restores an earlier live state"
    }
  }
}
