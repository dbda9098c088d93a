package import ConfigModel
import TextCoding

/// A reader of the `rollout` block, in configsync.yaml and in the reconciler's config file.
package struct RolloutReader: SettingsFileReader {
  /// The most items in `folders`, `steps`, `checks` or `labels`. They are stored in the rollout's record.
  private static let itemLimit: Int = 100
  private static let longestDuration: Duration = .seconds(30 * 86_400)
  private static let keys: [String] = [
    "checks", "folders", "maxFailed", "overrides", "revertWindow", "steps", "timeout",
    "withoutConsumers",
  ]

  package var diagnostics: [Diagnostic] = []
  private(set) var folders: [(pattern: String, span: SourceSpan)] = []
  private let prefix: ConfigPath?

  /// - Parameter prefix: the source's prefix; nil if it is unknown.
  package init(prefix: ConfigPath?) { self.prefix = prefix }

  /// Returns true if a check may have this name, which appears in metrics and messages.
  package static func isCheckName(_ name: String) -> Bool { SourceName.isValid(name) }

  /// Returns the settings; nil if they have an error.
  package mutating func read(_ value: ConfigValue) -> RolloutSettings? {
    var settings: RolloutSettings = RolloutSettings(folders: [], steps: [])
    var steps: [(step: RolloutSettings.Step, span: SourceSpan)] = []
    for member in members(of: value, "rollout", required: ["folders", "steps"]) {
      switch member.key {
      case "folders":
        for item in list(member, minimum: 1) {
          if let pattern: String = folder(item, "folders") { folders.append((pattern, item.span)) }
        }
      case "steps":
        for item in list(member, minimum: 1) { steps.append((step(item), item.span)) }
      case "checks": settings.checks = checkNames(member)
      case "overrides": break
      case "maxFailed": settings.maxFailedPercent = maxFailed(member.value)
      case "timeout": settings.timeoutSeconds = seconds(member, from: 1)
      case "revertWindow": settings.revertWindowSeconds = seconds(member, from: 0)
      case "withoutConsumers":
        settings.withoutConsumers = withoutConsumers(member.value)
        settings.holdsIdle = settings.withoutConsumers == .hold ? true : nil
      default: unknown(member, among: RolloutReader.keys)
      }
    }
    settings.folders = folders.map(\.pattern)
    for member in value["overrides"].map({ members($0, "overrides") }) ?? [] {
      guard let own: RolloutSettings.Override = override(member, in: settings) else { continue }
      settings.overrides = (settings.overrides ?? []) + [own]
    }
    guard !diagnostics.hasErrors else { return nil }
    checkCoverage(
      by: steps + (settings.overrides ?? []).flatMap { $0.steps ?? [] }.map { ($0, value.span) })
    settings.steps = steps.map(\.step)
    return diagnostics.hasErrors ? nil : settings
  }

  private mutating func members(of value: ConfigValue, _ what: String, required: [String])
    -> [ConfigValue.Member]
  {
    if case .map = value.content {
      for key in required where value[key] == nil {
        invalid(value.span, "\(what) is missing '\(key)'")
      }
    }
    return members(value, what)
  }

  private mutating func list(_ member: ConfigValue.Member, minimum: Int) -> [ConfigValue] {
    guard case .sequence(let items) = member.value.content,
      (minimum...RolloutReader.itemLimit).contains(items.count)
    else {
      invalid(
        member.value.span,
        "\(member.key) must be a list of \(minimum) to \(RolloutReader.itemLimit) items")
      return []
    }
    return items
  }

  // MARK: - Prefixes

  /// Returns the segments of a prefix that ends in a slash. The first is empty unless the keys are bare.
  private static func segments(of folder: String) -> [String] {
    folder.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropLast()
      .map { String(decoding: $0, as: UTF8.self) }
  }

  /// Returns true if a key can be both in a match of the pattern and under the prefix.
  private static func overlaps(pattern: String, prefix: String) -> Bool {
    zip(segments(of: pattern), segments(of: prefix)).allSatisfy { wanted, name in
      wanted.utf8.elementsEqual(name.utf8) || wanted == "*" && !name.isEmpty
    }
  }

  /// Returns a prefix or a pattern of prefixes, with a final slash.
  private mutating func folder(_ value: ConfigValue, _ setting: String) -> String? {
    guard let written: String = text(value, "a prefix in '\(setting)'") else { return nil }
    let folder: String = written.utf8.last == UInt8(ascii: "/") ? written : written + "/"
    let isBare: Bool = folder.utf8.first != UInt8(ascii: "/")
    let names: ArraySlice<String> = RolloutReader.segments(of: folder).dropFirst(isBare ? 0 : 1)
    if let prefix, prefix.isBare != isBare {
      invalid(
        value.span,
        isBare
          ? "a prefix must start with '/'"
          : "a prefix must not start with '/', because 'prefix' is empty")
    } else if names.contains(where: { $0.isEmpty || !SettingsReader.isSegment($0) }) {
      invalid(
        value.span, "'\(written)' is not a valid key prefix", hint: SettingsReader.segmentHint)
    } else if names.contains(where: { $0 != "*" && $0.contains(where: "*?[{".contains) }) {
      invalid(
        value.span, "the only wildcard is '*', as a whole segment",
        hint: "for example '/production/*/', which stages each service's prefix separately")
    } else if let prefix, !RolloutReader.overlaps(pattern: folder, prefix: prefix.inside) {
      invalid(
        value.span, "'\(written)' is outside this source's prefix '\(prefix.inside)'",
        hint: "write the full key, including the source's prefix")
    } else {
      if prefix == nil, isBare {
        warn(
          value.span, "'\(written)' only matches keys without a leading slash",
          hint: "did you mean '/\(written)'?")
      }
      return folder
    }
    return nil
  }

  private mutating func warn(_ span: SourceSpan, _ message: String, hint: String) {
    diagnostics.append(Diagnostic(.configUnused, .warning, at: span, message, hint: hint))
  }

  /// Reports steps that can never select a canary, and staged prefixes that no step reaches.
  private mutating func checkCoverage(by steps: [(step: RolloutSettings.Step, span: SourceSpan)]) {
    func reaches(_ step: RolloutSettings.Step, _ pattern: String) -> Bool {
      step.under.map { RolloutReader.overlaps(pattern: pattern, prefix: $0) } ?? true
    }
    for (step, span) in steps where !folders.contains(where: { reaches(step, $0.pattern) }) {
      invalid(
        span, "no prefix under '\(step.under ?? "")' is staged",
        hint: "add it to 'folders', or remove the step")
    }
    for (pattern, span) in folders where !steps.contains(where: { reaches($0.step, pattern) }) {
      warn(
        span, "no step selects canaries for '\(pattern)'",
        hint: "add a step whose 'under' includes it")
    }
  }

  // MARK: - Steps

  private mutating func override(_ entry: ConfigValue.Member, in settings: RolloutSettings)
    -> RolloutSettings.Override?
  {
    guard
      let prefix: String = folder(ConfigValue(.string(entry.key), at: entry.keySpan), "overrides")
    else {
      // The fields may have errors of their own.
      _ = override(entry.value, at: "/")
      return nil
    }
    let others: [String] = (settings.overrides ?? []).map(\.prefix)
    if prefix.contains("*") || settings.stagedFolder(of: Array(prefix.utf8)) ?? prefix != prefix
      || !settings.folders.contains(where: { Self.overlaps(pattern: $0, prefix: prefix) })
    {
      invalid(
        entry.keySpan,
        "an override must name a staged prefix, or a prefix above some, without wildcards")
    } else if others.count == Self.itemLimit
      || others.contains(where: { Self.overlaps(pattern: $0, prefix: prefix) })
    {
      invalid(entry.keySpan, "overrides must not overlap, and are limited to \(Self.itemLimit)")
    }
    return override(entry.value, at: prefix)
  }

  private mutating func override(_ value: ConfigValue, at prefix: String)
    -> RolloutSettings.Override
  {
    var own = RolloutSettings.Override(prefix: prefix)
    for member in members(value, "an override") {
      switch member.key {
      case "checks": own.checks = checkNames(member)
      case "steps":
        own.steps = list(member, minimum: 1).map { item in
          var step: RolloutSettings.Step = step(item)
          step.under = step.under ?? prefix
          if step.under?.hasPrefix(prefix) != true {
            invalid(item.span, "under must be inside '\(prefix)'")
          }
          return step
        }
      default: unknown(member, among: ["checks", "steps"])
      }
    }
    return own
  }

  private mutating func step(_ value: ConfigValue) -> RolloutSettings.Step {
    var step: RolloutSettings.Step = RolloutSettings.Step(percent: 100, bakeSeconds: 0)
    for member in members(of: value, "a step", required: ["percent", "bake"]) {
      switch member.key {
      case "under":
        step.under = folder(member.value, "under")
        if RolloutReader.segments(of: step.under ?? "").contains("*") {
          invalid(member.value.span, "under must be a prefix without wildcards")
        }
      case "labels": step.labels = labels(member.value)
      case "percent":
        step.percent = RolloutReader.percentage(member.value) ?? 0
        if step.percent == 0 {
          invalid(member.value.span, "percent must be a number above 0 and at most 100")
        }
      case "bake": step.bakeSeconds = seconds(member, from: 0)
      case "approval":
        step.approval = member.value.content == .boolean(true)
        if !step.approval, member.value.content != .boolean(false) {
          invalid(member.value.span, "approval must be true or false")
        }
      default: unknown(member, among: ["approval", "bake", "labels", "percent", "under"])
      }
    }
    return step
  }

  private mutating func labels(_ value: ConfigValue) -> [String: String] {
    var labels: [String: String] = [:]
    for member in members(value, "labels") {
      if member.key.isEmpty || member.key.contains("=") {
        invalid(member.keySpan, "a label's name can't be empty or contain '='")
      } else if case .string(let text) = member.value.content {
        labels[member.key] = text
      } else {
        invalid(member.value.span, "a label's value must be a string", hint: "put it in quotes")
      }
    }
    if labels.count > RolloutReader.itemLimit {
      invalid(value.span, "a step has more than \(RolloutReader.itemLimit) labels")
    }
    return labels
  }

  // MARK: - Values

  /// Reads `25`, `0.5` or `25%`; nil for anything outside 0 to 100.
  private static func percentage(_ value: ConfigValue) -> Double? {
    let number: Double? =
      switch value.content {
      case .number(let digits): Double(digits)
      case .string(let text) where text.wholeMatch(of: /[0-9]+(\.[0-9]+)?%/) != nil:
        Double(text.dropLast())
      default: nil
      }
    return number.flatMap { (0...100).contains($0) ? $0 : nil }
  }

  /// A plain number is refused, since Kubernetes reads it as a count in similar settings.
  private mutating func maxFailed(_ value: ConfigValue) -> Double {
    if let percent: Double = RolloutReader.percentage(value), percent < 100 {
      if case .string = value.content { return percent }
      if percent == 0 { return 0 }
    }
    invalid(value.span, "maxFailed must be a percentage below 100%, such as 0% or 5%")
    return 0
  }

  private mutating func seconds(_ member: ConfigValue.Member, from least: Int) -> Int {
    let duration: Duration? =
      switch member.value.content {
      case .string(let text):
        Duration(text: text, unit: nil) ?? SettingsReader.minutes(text).map { .seconds($0 * 60) }
      case .number("0"): .zero
      default: nil
      }
    guard let duration, duration.components.attoseconds == 0,
      (.seconds(least)...RolloutReader.longestDuration).contains(duration)
    else {
      invalid(
        member.value.span,
        "\(member.key) must be a duration between \(least)s and 30d, in whole seconds",
        hint: "for example 30s, 10m or 1h30m")
      return least
    }
    return Int(duration.components.seconds)
  }

  private mutating func withoutConsumers(_ value: ConfigValue) -> RolloutSettings.WithoutConsumers {
    if case .string(let text) = value.content,
      let choice = RolloutSettings.WithoutConsumers(rawValue: text)
    {
      return choice
    }
    invalid(value.span, "withoutConsumers must be hold or pass")
    return .hold
  }

  private mutating func checkNames(_ member: ConfigValue.Member) -> [String] {
    var names: [String] = []
    for item in list(member, minimum: 0) {
      guard case .string(let name) = item.content, RolloutReader.isCheckName(name) else {
        invalid(
          item.span, "a check's name must be \(SourceName.rule)",
          hint: "list only names here; the reconciler's config file defines the checks")
        continue
      }
      if names.contains(name) { invalid(item.span, "duplicate check '\(name)'") }
      names.append(name)
    }
    return names
  }
}
