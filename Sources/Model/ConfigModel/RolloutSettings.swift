/// The `rollout` block of configsync.yaml or of the reconciler's config file.
package struct RolloutSettings: Hashable, Sendable, Codable {
  /// A stage of a rollout. Steps are cumulative: an instance stays selected in later steps.
  package struct Step: Hashable, Sendable, Codable {
    /// The folder whose consumers the step selects from, with a final slash; nil for the whole source.
    package var under: String?
    /// Prefixes with steps of their own, which this one leaves out.
    package var except: [String]?
    /// Labels that an instance must have.
    package var labels: [String: String] = [:]
    /// The share of the matching instances to select, above 0 and at most 100.
    package var percent: Double
    /// Healthy time that the step needs.
    package var bakeSeconds: Int
    /// True if an operator must approve the step after its bake.
    package var approval: Bool = false

    package init(percent: Double, bakeSeconds: Int) {
      self.percent = percent
      self.bakeSeconds = bakeSeconds
    }

    /// Returns true if the step selects among the consumers of a prefix.
    package func applies(to prefix: String) -> Bool {
      prefix.utf8.starts(with: (under ?? "").utf8)
        && except?.contains { prefix.utf8.starts(with: $0.utf8) } != true
    }

    /// Returns true if the step applies to a staged prefix, or to a part of it.
    package func concerns(_ staged: String) -> Bool {
      applies(to: staged)
        || under.map { $0.utf8.starts(with: staged.utf8) && applies(to: $0) } == true
    }
  }

  /// The steps or checks that replace the common ones under a prefix. No two prefixes overlap.
  package struct Override: Hashable, Sendable, Codable {
    package var prefix: String
    package var steps: [Step]?
    package var checks: [String]?

    package init(prefix: String) { self.prefix = prefix }
  }

  /// The result for a changed folder in which no step has a canary.
  package enum WithoutConsumers: String, Hashable, Sendable, Codable, CaseIterable {
    case hold
    case pass
  }

  /// Patterns of the staged folders, such as `/production/*/`.
  package var folders: [String]
  package var steps: [Step]
  /// Names of checks that the reconciler's config file defines.
  package var checks: [String] = []
  package var overrides: [Override]?
  /// The share of canaries that may fail. The number is rounded down.
  package var maxFailedPercent: Double = 1
  /// Stalled time after which a rollout fails as inconclusive.
  package var timeoutSeconds: Int = 3_600
  package var withoutConsumers: WithoutConsumers = .hold
  /// True if `hold` is written out, so that it also applies to a prefix whose instances have all left.
  package var holdsIdle: Bool?
  /// Time during which a state that was live can be restored without a bake.
  package var revertWindowSeconds: Int = 86_400

  package init(folders: [String], steps: [Step]) {
    self.folders = folders
    self.steps = steps
  }

  /// The names of all checks, sorted.
  package var allChecks: [String] {
    Set(checks + (overrides ?? []).flatMap { $0.checks ?? [] }).sorted()
  }

  package func checks(for staged: String) -> [String] {
    overrides?.first { staged.utf8.starts(with: $0.prefix.utf8) }?.checks ?? checks
  }

  /// Returns the settings for a rollout to some staged prefixes. If their steps differ, the common
  /// steps come first.
  package func resolved(for staged: [String]) -> RolloutSettings {
    let used: [Override] = (overrides ?? []).filter { own in
      own.steps != nil && staged.contains { $0.utf8.starts(with: own.prefix.utf8) }
    }
    guard !used.isEmpty else { return self }
    var resolved: RolloutSettings = self
    for index in steps.indices { resolved.steps[index].except = used.map(\.prefix) }
    resolved.steps =
      resolved.steps.filter { staged.contains(where: $0.concerns) }
      + used.flatMap { $0.steps ?? [] }
    return resolved
  }

  /// Returns the outermost staged prefix of a key, with a final slash; nil if the key is not staged.
  /// A document or raw file whose whole key matches a pattern is a prefix of its own.
  package func stagedFolder(of key: [UInt8]) -> String? {
    let slash: UInt8 = UInt8(ascii: "/")
    let names: [[UInt8]] = key.split(separator: slash, omittingEmptySubsequences: false).map(
      Array.init)
    let depths: [Int] = folders.compactMap { pattern in
      let wanted = pattern.utf8.split(separator: slash, omittingEmptySubsequences: false).dropLast()
      let matches: Bool = zip(wanted, names).allSatisfy { part, name in
        part.elementsEqual(name) || part.elementsEqual("*".utf8) && !name.isEmpty
      }
      return matches && wanted.count <= names.count ? wanted.count : nil
    }
    return depths.min().map { depth in
      String(decoding: names.prefix(depth).flatMap { $0 + [slash] }, as: UTF8.self)
    }
  }
}
