import Foundation

/// A time as a person types it: a date, a date and time, or an age.
package struct TimeInput: Hashable, Sendable {
  /// The accepted forms, for help and errors.
  package static let examples: String = "2026-03-01, '2026-03-01 14:00', 2026-03-01T13:00:00Z or 2h"

  private static let day: Int64 = 86_400
  private static let units: [(names: [Substring], seconds: Int64)] = [
    (["s", "second", "seconds"], 1), (["m", "min", "minute", "minutes"], 60),
    (["h", "hour", "hours"], 3600), (["d", "day", "days"], day), (["w", "week", "weeks"], 7 * day),
  ]

  /// The first and the last second since 1970. They differ only for a date without a time.
  package let seconds: ClosedRange<Int64>

  /// - Parameter offset: returns the seconds by which the user's time zone is ahead of UTC at a time.
  /// - Returns: nil if the string is not a time, or names a day that does not exist.
  package init?(_ text: String, now: Int64, offset: (Int64) -> Int64) {
    let text: String = text.lowercased().split(whereSeparator: \.isWhitespace).joined(
      separator: " ")
    func universal(_ local: Int64) -> Int64 { local - offset(local - offset(local)) }
    if let age: Int64 = Self.age(text) {
      seconds = (now - age)...(now - age)
      return
    }
    let today: Int64 = now + offset(now)
    let dated: String =
      text.replacing("today", with: timestamp(secondsSince1970: today).prefix(10))
      .replacing("yesterday", with: timestamp(secondsSince1970: today - Self.day).prefix(10))
    let pattern =
      /(\d{4}-\d\d-\d\d)(?:[t ](\d\d:\d\d)(:\d\d)?(?:\.\d+)? ?(z|utc|[+-][01]\d(?::?[0-5]\d)?)?)?/
    guard let (_, date, time, second, zone) = dated.wholeMatch(of: pattern)?.output else {
      return nil
    }
    let written: String = "\(date)T\(time ?? "00:00")\(second ?? ":00")Z"
    guard let local: Int64 = secondsSince1970(ofTimestamp: written),
      timestamp(secondsSince1970: local) == written
    else { return nil }
    let start: Int64 = zone.map { local - Self.offset(ofZone: $0) } ?? universal(local)
    seconds = start...(time == nil ? max(start, universal(local + Self.day) - 1) : start)
  }

  /// Reads `now`, `90m`, `1h30m` or `2 days ago`. Longer numbers could be commit IDs, such as `1234d`.
  private static func age(_ text: String) -> Int64? {
    if text == "now" { return 0 }
    var rest: Substring = text.dropLast(text.hasSuffix("ago") ? 3 : 0).filter { $0 != " " }[...]
    guard !rest.isEmpty, rest.count <= 4 || !rest.allSatisfy(\.isHexDigit) else { return nil }
    var total: Int64 = 0
    while !rest.isEmpty {
      let digits: Substring = rest.prefix(while: \.isNumber)
      let name: Substring = rest.dropFirst(digits.count).prefix(while: \.isLetter)
      guard let count = UInt16(digits), let unit = units.first(where: { $0.names.contains(name) })
      else { return nil }
      total += Int64(count) * unit.seconds
      rest = rest.dropFirst(digits.count + name.count)
    }
    return total
  }

  private static func offset(ofZone zone: Substring) -> Int64 {
    let digits: Substring = zone.filter(\.isNumber)[...]
    let minutes: Int64 = 60 * (Int64(digits.prefix(2)) ?? 0) + (Int64(digits.dropFirst(2)) ?? 0)
    return minutes * (zone.hasPrefix("-") ? -60 : 60)
  }
}

/// Returns a time in the format of RFC 3339, in whole seconds. An impossible offset gives UTC.
public func timestamp(secondsSince1970 seconds: Int64, offsetMinutes: Int = 0) -> String {
  // Foundation would print the local time of exactly 18 hours as UTC.
  let zone: TimeZone =
    TimeZone(secondsFromGMT: abs(offsetMinutes) < 18 * 60 ? offsetMinutes * 60 : 0) ?? .gmt
  return Date.ISO8601FormatStyle(timeZoneSeparator: .colon, timeZone: zone)
    .format(Date(timeIntervalSince1970: TimeInterval(seconds)))
}

/// Reads a time in the format of RFC 3339; nil if it has another format.
package func secondsSince1970(ofTimestamp text: String) -> Int64? {
  (try? Date(text, strategy: .iso8601)).map { Int64($0.timeIntervalSince1970) }
}
