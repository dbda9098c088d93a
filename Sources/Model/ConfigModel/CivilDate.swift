/// A day of the proleptic Gregorian calendar, without a time zone.
public struct CivilDate: Hashable, Sendable {
  public var year: Int
  /// The month, from 1 to 12.
  public var month: Int
  /// The day of the month, from 1.
  public var day: Int

  /// Creates the date that is `days` days after 1970-01-01; `days` may be negative.
  ///
  /// The algorithm counts years from March, in cycles of 400 years or 146,097 days (Hinnant,
  /// "chrono-Compatible Low-Level Date Algorithms").
  public init(daysSince1970 days: Int) {
    let shifted = days + 719_468
    let cycle = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
    let dayOfCycle = shifted - cycle * 146_097
    let yearOfCycle =
      (dayOfCycle - dayOfCycle / 1460 + dayOfCycle / 36_524 - dayOfCycle / 146_096) / 365
    let dayOfYear = dayOfCycle - (365 * yearOfCycle + yearOfCycle / 4 - yearOfCycle / 100)
    let marchMonth = (5 * dayOfYear + 2) / 153
    day = dayOfYear - (153 * marchMonth + 2) / 5 + 1
    month = marchMonth < 10 ? marchMonth + 3 : marchMonth - 9
    year = yearOfCycle + cycle * 400 + (month <= 2 ? 1 : 0)
  }

  /// Returns the day of the week, from 0 for Sunday to 6. 1970-01-01 was a Thursday.
  public static func weekday(daysSince1970 days: Int) -> Int { ((days + 4) % 7 + 7) % 7 }
}

/// Returns a time in the format of RFC 3339, in whole seconds.
public func timestamp(secondsSince1970 seconds: Int64, offsetMinutes: Int = 0) -> String {
  let local = seconds + Int64(offsetMinutes) * 60
  let days = Int(local >= 0 ? local / 86_400 : (local - 86_399) / 86_400)
  let second = Int(local - Int64(days) * 86_400)
  let date = CivilDate(daysSince1970: days)
  func two(_ number: Int) -> String { (number < 10 ? "0" : "") + String(number) }
  let sign = offsetMinutes < 0 ? "-" : "+"
  let offset = abs(offsetMinutes)
  let zone = offset == 0 ? "Z" : "\(sign)\(two(offset / 60)):\(two(offset % 60))"
  return "\(date.year)-\(two(date.month))-\(two(date.day))T\(two(second / 3600)):"
    + "\(two(second / 60 % 60)):\(two(second % 60))\(zone)"
}
