public import ConfigModel
import Foundation

/// A recurring period in which no commit is applied.
public struct FreezeWindow: Hashable, Sendable {
  /// Start times, in the local time of `timeZone`.
  public var schedule: CronSchedule
  /// Duration in minutes.
  public var minutes: Int
  /// A name of the IANA time zone database.
  public var timeZone: String
  /// Description for people, as `0 18 * * FRI for 2d12h, Europe/Berlin`.
  public var text: String
  public var span: SourceSpan
  /// The freeze holds each source that publishes a key under one of these prefixes.
  package var under: KeyFilter = .all

  /// Returns an error for each prefix without keys, since it would freeze nothing.
  func errors(given keys: KeySpace) -> [Diagnostic] {
    under.unmatchedEntries(in: keys).map { prefix in
      Diagnostic(
        .configInvalid, at: span, "the freeze window is for '\(prefix)', which has no keys",
        hint: "write the full prefix of existing keys, or remove it from 'under'")
    }
  }
}

extension SettingsReader {
  /// The longest freeze, in minutes: a leap year.
  private static let longestFreeze = 366 * 24 * 60

  mutating func readFreeze(_ value: ConfigValue) {
    guard case .sequence(let items) = value.content else {
      return invalid(
        value.span, "freeze must be a list of windows",
        hint: "for example '[{cron: \"0 18 * * FRI\", duration: 60h, timezone: Europe/Berlin}]'")
    }
    guard items.count <= CompilerLimits.freezes else {
      return invalid(value.span, "freeze has more than \(CompilerLimits.freezes) windows")
    }
    for item in items {
      if let window = freezeWindow(item) { settings.freezes.append(window) }
    }
  }

  private mutating func freezeWindow(_ value: ConfigValue) -> FreezeWindow? {
    guard case .map(let members) = value.content else {
      invalid(value.span, "a freeze window must be a map with 'cron' and 'duration'")
      return nil
    }
    var (schedule, minutes, zone) = (CronSchedule?.none, Int?.none, "UTC")
    var cron = ""
    var under: KeyFilter = .all
    for name in ["cron", "duration"] where value[name] == nil {
      invalid(value.span, "the freeze window is missing '\(name)'")
    }
    for member in members {
      let span = member.value.span
      switch (member.key, member.value.content) {
      case ("cron", .string(let text)):
        cron = text
        do {
          schedule = try CronSchedule(text)
        } catch {
          invalid(span, "the cron expression is malformed: \(error.description)")
        }
      case ("cron", _):
        invalid(span, "cron must be a string with five fields, such as '0 18 * * FRI'")
      case ("duration", .string(let text)):
        minutes = SettingsReader.minutes(text)
        if minutes == nil { invalidDuration(span) }
      case ("duration", _): invalidDuration(span)
      case ("timezone", .string(let text)):
        zone = text
        if !SettingsReader.isTimeZone(text) { unknownZone(text, span) }
      case ("timezone", _):
        invalid(span, "timezone must be a time zone name, such as Europe/Berlin")
      case ("under", _): under = frozenPrefixes(member.value)
      default: unknown(member, among: ["cron", "duration", "timezone", "under"])
      }
    }
    guard let schedule, let minutes else { return nil }
    if let pause = schedule.shortestPause, minutes >= pause {
      invalid(
        value.span, "the freeze window restarts before it ends, so nothing could ever be applied",
        hint: "its shortest interval is \(SettingsReader.text(ofMinutes: pause)), but it lasts "
          + SettingsReader.text(ofMinutes: minutes))
      return nil
    }
    return FreezeWindow(
      schedule: schedule, minutes: minutes, timeZone: zone,
      text: "\(cron) for \(SettingsReader.text(ofMinutes: minutes)), \(zone)", span: value.span,
      under: under)
  }

  private mutating func frozenPrefixes(_ value: ConfigValue) -> KeyFilter {
    do {
      return try KeyFilter(list: value)
    } catch {
      invalid(value.span, "under: \(error)")
      return .all
    }
  }

  private mutating func invalidDuration(_ span: SourceSpan) {
    invalid(span, "duration must be at most 366d, such as 30m, 60h or 1d12h")
  }

  /// Foundation also takes ambiguous abbreviations that IANA doesn't have: its `BST` is Bangladesh's.
  private static func isTimeZone(_ name: String) -> Bool {
    let shortNames: String = "CET EET EST GMT HST MET MST PRC ROC ROK UCT UTC WET"
    return TimeZone(identifier: name) != nil
      && (name.count != 3 || shortNames.split(separator: " ").contains(name[...]))
  }

  private mutating func unknownZone(_ name: String, _ span: SourceSpan) {
    let near = TimeZone.knownTimeZoneIdentifiers.sorted().first { Spelling.isNear($0, name) }
    invalid(
      span, "unknown time zone '\(printableName(name))'",
      hint: near.map { "did you mean '\($0)'?" }
        ?? "use an IANA time zone name, such as Europe/Berlin")
  }

  private func printableName(_ name: String) -> String { String(name.prefix(64)) }

  /// Returns the minutes of a duration such as `30m`, `60h` or `1d12h`. Returns nil if it is
  /// malformed, zero, or longer than `longestFreeze`.
  static func minutes(_ text: String) -> Int? {
    var rest = text.utf8[...]
    var total = 0
    for (unit, length) in [("d", 1440), ("h", 60), ("m", 1)] {
      let digits = rest.prefix { (48...57).contains($0) }
      guard rest.dropFirst(digits.count).first == unit.utf8.first else { continue }
      guard (1...6).contains(digits.count), let count = Int(Substring(digits)) else { return nil }
      total += count * length
      rest = rest.dropFirst(digits.count + 1)
    }
    return rest.isEmpty && total > 0 && total <= longestFreeze ? total : nil
  }

  private static func text(ofMinutes minutes: Int) -> String {
    let parts = [(minutes / 1440, "d"), (minutes / 60 % 24, "h"), (minutes % 60, "m")]
    return parts.filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }.joined()
  }
}
