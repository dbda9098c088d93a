/// A parser of durations that are written as numbers with units, such as `1h30m`.
package enum WrittenDuration {
  private static let second: Double = 1e9
  /// The nanoseconds of each unit that Go's `time.ParseDuration` knows.
  private static let goUnits: [String: Double] = [
    "ns": 1, "us": 1e3, "\u{b5}s": 1e3, "\u{3bc}s": 1e3, "ms": 1e6, "s": second, "m": 60 * second,
    "h": 3_600 * second,
  ]
  private static let units: [String: Double] = {
    var units: [String: Double] = goUnits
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
    nanoseconds(in: text[...], units: goUnits).map { $0.magnitude <= Double(Int64.max) } ?? false
  }

  /// Returns the seconds of a duration such as `45m`, `7d`, `30 seconds` or `PT15M`; nil if it is malformed, has no
  /// unit, or counts months or years, whose length varies.
  package static func seconds(in text: String) -> Double? {
    let compact: Substring = isoTerms(of: text) ?? withoutSpacesAroundUnits(text)
    return nanoseconds(in: compact, units: units).map { $0 / second }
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

  private static func nanoseconds(in text: Substring, units: [String: Double]) -> Double? {
    var rest: Substring.UTF8View = text.utf8
    let sign: Double = rest.first == UInt8(ascii: "-") ? -1 : 1
    if rest.first.map("+-".utf8.contains) == true { rest = rest.dropFirst() }
    if rest.elementsEqual("0".utf8) { return 0 }
    func isNumeric(_ byte: UInt8) -> Bool { byte.isASCIIDigit || byte == UInt8(ascii: ".") }
    var total: Double = 0
    repeat {
      let digits: Substring.UTF8View = rest.prefix(while: isNumeric)
      let name: Substring.UTF8View = rest[digits.endIndex...].prefix { !isNumeric($0) }
      guard let count = Double(Substring(digits)), let unit: Double = units[String(Substring(name))]
      else { return nil }
      total += (count * unit).rounded()
      rest = rest[name.endIndex...]
    } while !rest.isEmpty
    return total.isFinite ? sign * total : nil
  }
}
