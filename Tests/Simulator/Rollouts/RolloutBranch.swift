import RecordModel

/// A branch whose commits change staged folders, with the keys that each commit must give.
// Unchecked: a simulation runs in one thread.
final class RolloutBranch: @unchecked Sendable {
  typealias Keys = [String: String]

  /// The effect of a value on every consumer that gets it. The value begins with the name.
  enum Defect: String, CaseIterable {
    case rejected
    case crashes
    /// The consumer accepts the value, and crashes within a second.
    case exitsLater
    /// The health check exceeds its maximum.
    case slow

    init?(value: String) {
      guard let found: Defect = Defect.allCases.first(where: { value.hasPrefix($0.rawValue) })
      else { return nil }
      self = found
    }
  }

  struct Commit {
    var id: CommitID
    /// Position on the branch, from 0.
    var number: Int
    var keys: Keys
    var hasRollout: Bool
    var isValid: Bool

    func keys(under prefix: String) -> Keys { keys.filter { $0.key.hasPrefix(prefix) } }
  }

  static let stagedFolders: [String] = ["/staging/a/", "/production/a/", "/production/b/"]
  static let folders: [String] = stagedFolders + ["/other/"]

  let repository: SimulatedRepository = SimulatedRepository()
  private(set) var commits: [Commit] = []
  private let settingsText: String
  private let defects: [Defect]
  private var random: SeededRandom

  init(seed: UInt64, settings: RolloutSettings) {
    random = SeededRandom(seed: seed, purpose: "rollout branch")
    settingsText = RolloutBranch.text(of: settings)
    defects =
      [.rejected, .crashes, .exitsLater] + (settings.checks.isEmpty ? [] : [.slow, .slow, .slow])
    replaceAllValues()
  }

  var tip: Commit { commits[commits.count - 1] }

  func commit(_ id: CommitID) -> Commit? { commits.first { $0.id == id } }

  /// Adds a commit that gives every key a new, harmless value.
  func replaceAllValues() {
    let names: [String] = RolloutBranch.folders.flatMap { [$0 + "k1", $0 + "k2"] }
    append(Keys(uniqueKeysWithValues: names.map { ($0, "v\(commits.count)") }))
  }

  /// Adds a change, a revert, a commit that does not compile, or one that removes the gate.
  func addRandomCommit() {
    var keys: Keys = tip.keys
    let kind: Int = random.number(in: 1...20)
    if kind <= 5, commits.count > 1 {
      let reverted: Int = random.number(in: max(1, commits.count - 3)...commits.count - 1)
      let before: Keys = commits[reverted - 1].keys
      let after: Keys = commits[reverted].keys
      for key in Set(before.keys).union(after.keys) where before[key] != after[key] {
        keys[key] = before[key]
      }
      return append(keys)
    }
    for _ in 1...(random.happens(permille: 250) ? 2 : 1) {
      guard let folder: String = random.pick(from: RolloutBranch.folders) else { continue }
      let defect: Defect? = random.happens(permille: 300) ? random.pick(from: defects) : nil
      keys[folder + "k\(random.number(in: 1...2))"] = "\(defect?.rawValue ?? "v")\(commits.count)"
      // The first key stays, since a folder without keys is not staged.
      if random.happens(permille: 150) { keys[folder + "k2"] = nil }
    }
    append(keys, hasRollout: kind != 18 && kind != 19, isValid: kind != 20)
  }

  private func append(_ keys: Keys, hasRollout: Bool = true, isValid: Bool = true) {
    var files: [String: String] = [:]
    files["configsync.yaml"] =
      "apiVersion: configsync/v1\nname: \(RolloutStage.source)\n" + (hasRollout ? settingsText : "")
    for (key, value) in keys.sorted(by: { $0.key < $1.key }) {
      files[key.dropFirst().dropLast(3) + ".yaml", default: ""] += "\(key.suffix(2)): \(value)\n"
    }
    if !isValid { files["broken.yaml"] = "a: [\n" }
    guard let id: CommitID = repository.commit(files) else { return }
    commits.append(
      Commit(id: id, number: commits.count, keys: keys, hasRollout: hasRollout, isValid: isValid))
  }

  private static func text(of settings: RolloutSettings) -> String {
    let steps: [String] = settings.steps.map { step in
      var fields: String = "percent: \(Int(step.percent)), bake: \(step.bakeSeconds)s"
      if let under: String = step.under { fields += ", under: \(under)" }
      if let zone: String = step.labels["zone"] { fields += ", labels: {zone: \(zone)}" }
      return "    - {\(fields), approval: \(step.approval)}"
    }
    return """
      rollout:
        folders: \(settings.folders)
        steps:
      \(steps.joined(separator: "\n"))
        checks: \(settings.checks)
        maxFailed: \(Int(settings.maxFailedPercent))%
        timeout: \(settings.timeoutSeconds)s
        withoutConsumers: \(settings.withoutConsumers.rawValue)

      """
  }
}

extension RolloutBranch.Keys {
  var sortedText: String { map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " ") }
}
