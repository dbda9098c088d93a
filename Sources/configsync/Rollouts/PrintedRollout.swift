import RecordModel

/// A planned rollout in the output of `plan`.
struct PrintedRollout: Encodable {
  var commits: [CommitID]
  /// The staged folders that the commits change, sorted.
  var folders: [String]
  var steps: [RolloutSettings.Step]
  var checks: [String]

  init(_ planned: PlannedRollout) {
    commits = planned.commits.map(\.commit)
    folders = Set(planned.commits.flatMap(\.folders)).sorted()
    steps = planned.settings.steps
    checks =
      planned.settings.overrides == nil
      ? planned.settings.checks : Set(folders.flatMap(planned.settings.checks(for:))).sorted()
  }

  func printText() {
    print(printableLine("rollout of \(commitList) to \(folders.joined(separator: ", "))"))
    for (index, step) in steps.enumerated() {
      print("  step \(index + 1): \(printableLine(step.summary))")
    }
    if !checks.isEmpty { print("  checks: \(printableLine(checks.joined(separator: ", ")))") }
  }

  func printMarkdown() {
    func code(_ texts: [String]) -> String {
      texts.map { ChangeTable.code(printableLine($0)) }.joined(separator: ", ")
    }
    print("Staged rollout of \(commitList) to \(code(folders)):\n")
    for (index, step) in steps.enumerated() { print("\(index + 1). \(code([step.summary]))") }
    print(checks.isEmpty ? "" : "\nChecks: \(code(checks))\n")
  }

  private var commitList: String { commits.map(\.short).joined(separator: ", ") }
}
