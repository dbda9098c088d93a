import TextCoding

/// A parser of durations that are written as numbers with units, such as `1h30m`.
package enum WrittenDuration {
  private static let second: Double = 1e9
  private static let units: [String: Double] = {
    var units: [String: Double] = DurationText.goUnits
    units["d"] = 86_400 * second
    units["w"] = 604_800 * second
    let words: KeyValuePairs<String, String> = [
      "millisecond": "ms", "sec": "s", "second": "s", "min": "m", "minute": "m", "hr": "h",
      "hour": "h", "day": "d", "week": "w",
    ]
    for (word, unit) in words {
      units[word] = units[unit]
      units[word + "s"] = units[unit]
    }
    return units
  }()

  /// Returns true if Go's `time.ParseDuration` accepts the text.
  static func isGo(_ text: String) -> Bool {
    DurationText.nanoseconds(in: text[...]).map { $0.magnitude <= Double(Int64.max) } ?? false
  }

  /// Returns the seconds of a duration such as `45m`, `7d`, `30 seconds` or `PT15M`; nil if it is malformed, has no
  /// unit, or counts months or years, whose length varies.
  package static func seconds(in text: String) -> Double? {
    let compact: Substring = isoTerms(of: text) ?? withoutSpacesAroundUnits(text)
    return DurationText.nanoseconds(in: compact, units: units).map { $0 / second }
  }

  private static func withoutSpacesAroundUnits(_ text: String) -> Substring {
    text.split(whereSeparator: \.isWhitespace).reduce(into: "") { result, word in
      // The space stays between two numbers or two units, and makes the text malformed.
      if let last: Character = result.last, last.isLetter == word.first?.isLetter { result += " " }
      result += word
    }
  }

  /// Returns the terms of an ISO 8601 duration, such as `1d2h` for `P1DT2H`.
  private static func isoTerms(of text: String) -> Substring? {
    guard text.first == "P" || text.first == "p" else { return nil }
    let parts: [Substring] = text.dropFirst().lowercased().split(
      separator: "t", omittingEmptySubsequences: false)
    guard parts.count <= 2, !parts[0].contains("m") else { return nil }
    return parts.joined()[...]
  }
}
