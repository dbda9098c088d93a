import ConfigModel
import Foundation

/// Start times as in crontab(5): minute, hour, day of the month, month, day of the week.
///
/// A field is `*`, a number, a range or a list of these, each with an optional step (`*/15`,
/// `9-17/2,20`). Months and days of the week may be named (`JAN`, `MON-FRI`), and 7 is Sunday, too.
/// As with cron, a day matches if either of the two fields for days matches; but if one of these
/// begins with `*`, both must match.
public struct CronSchedule: Hashable, Sendable {
  /// A bit for each minute that matches; the other fields are alike.
  private var minutes: UInt64
  private var hours: UInt64
  private var days: UInt64
  private var months: UInt64
  private var weekdays: UInt64
  private var eitherDay: Bool

  private static let monthNames = [
    "JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC",
  ]
  private static let weekdayNames = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"]
  private static let maximumLength = 256

  /// - Throws: `CronError` if the text is malformed, or if no year has such a day.
  init(_ text: String) throws(CronError) {
    guard text.utf8.count <= CronSchedule.maximumLength else {
      throw CronError(description: "it has more than \(CronSchedule.maximumLength) characters")
    }
    let fields = text.split { $0 == " " || $0 == "\t" }
    guard fields.count == 5 else {
      throw CronError(
        description: "expected five fields (minute hour day month weekday), found \(fields.count)")
    }
    minutes = try CronSchedule.field(fields[0], "minute", 0...59)
    hours = try CronSchedule.field(fields[1], "hour", 0...23)
    days = try CronSchedule.field(fields[2], "day of the month", 1...31)
    months = try CronSchedule.field(fields[3], "month", 1...12, CronSchedule.monthNames)
    let week = try CronSchedule.field(
      fields[4], "day of the week", 0...7, CronSchedule.weekdayNames)
    weekdays = (week | week >> 7) & 0x7f
    eitherDay = !fields[2].hasPrefix("*") && !fields[4].hasPrefix("*")
    guard hasDays else { throw CronError(description: "the date never occurs") }
  }

  private static func field(
    _ text: Substring, _ what: String, _ range: ClosedRange<Int>, _ names: [String] = []
  ) throws(CronError) -> UInt64 {
    var bits: UInt64 = 0
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      let stepped = part.split(separator: "/", omittingEmptySubsequences: false)
      guard let first = stepped.first, stepped.count <= 2,
        let step = stepped.count == 2 ? number(stepped[1]) : 1, step > 0
      else { throw CronError(description: "the \(what) '\(part)' is malformed") }
      let ends = first.split(separator: "-", omittingEmptySubsequences: false)
      var (low, high) = (range.lowerBound, range.upperBound)
      if first == "*" {
        // Leaves out 7, which means Sunday just as 0 does.
        if range == 0...7 { high = 6 }
      } else {
        guard ends.count <= 2, let from = value(ends[0], range, names),
          let to = ends.count == 2
            ? value(ends[1], range, names) : (stepped.count == 2 ? high : from)
        else {
          throw CronError(
            description:
              "the \(what) '\(part)' must be a number or range between \(low) and \(high)")
        }
        guard from <= to else {
          throw CronError(description: "the \(what) '\(part)' is a reversed range")
        }
        (low, high) = (from, to)
      }
      for number in stride(from: low, through: high, by: step) { bits |= 1 << UInt64(number) }
    }
    return bits
  }

  private static func number(_ text: Substring) -> Int? {
    // `Int` would accept a sign, too.
    text.utf8.count <= 3 && text.utf8.allSatisfy { (48...57).contains($0) } ? Int(text) : nil
  }

  private static func value(
    _ text: Substring, _ range: ClosedRange<Int>, _ names: [String]
  ) -> Int? {
    if let index = names.firstIndex(of: text.uppercased()) {
      return range.lowerBound == 1 ? index + 1 : index
    }
    return number(text).flatMap { range.contains($0) ? $0 : nil }
  }

  /// True if there is a day that matches: the 31st of April, for instance, never comes.
  private var hasDays: Bool {
    if eitherDay { return true }
    let lengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    return (1...12).contains { month in
      months >> UInt64(month) & 1 == 1 && days & ((2 << UInt64(lengths[month - 1])) - 1) != 0
    }
  }

  /// The shortest time from one start to the next, in minutes, without changes of the clock. It is
  /// nil if there is only one start in 28 years, after which the days of the week repeat.
  ///
  /// - Complexity: O(*n*) in the days of 28 years.
  var shortestPause: Int? {
    let minutes = minutesOfDay
    guard let first = minutes.first, let last = minutes.last else { return nil }
    var shortest = zip(minutes.dropFirst(), minutes).map { $0.0 - $0.1 }.min()
    var before: Int?
    for day in 0..<(28 * 366) {
      guard includes(daysSince1970: day) else { continue }
      if let before {
        let pause = (day - before) * 1440 + first - last
        shortest = min(shortest ?? pause, pause)
        // Matching days can't be closer than this, so the search ends.
        if day - before == 1 { return shortest }
      }
      before = day
    }
    return shortest
  }

  /// Returns true if the schedule has a start on a day.
  package func includes(daysSince1970 day: Int) -> Bool {
    // `Calendar` is too slow for the days of 28 years.
    var (noon, date) = (time_t(day * 86_400 + 43_200), tm())
    gmtime_r(&noon, &date)
    return includes(month: Int(date.tm_mon) + 1, day: Int(date.tm_mday), weekday: Int(date.tm_wday))
  }

  /// - Parameter weekday: 0 for Sunday to 6 for Saturday.
  public func includes(month: Int, day: Int, weekday: Int) -> Bool {
    guard months >> UInt64(month) & 1 == 1 else { return false }
    let (isDay, isWeekday) = (days >> UInt64(day) & 1 == 1, weekdays >> UInt64(weekday) & 1 == 1)
    return eitherDay ? isDay || isWeekday : isDay && isWeekday
  }

  /// Start times within a day, in minutes since midnight, ascending.
  public var minutesOfDay: [Int] {
    (0..<24).filter { hours >> UInt64($0) & 1 == 1 }.flatMap { hour in
      (0..<60).filter { minutes >> UInt64($0) & 1 == 1 }.map { hour * 60 + $0 }
    }
  }
}

struct CronError: Error, Hashable { var description: String }
