/// The syntax of Go's `time.ParseDuration`: a sign, and numbers with units, such as `1h30m`.
package enum DurationText {
  /// The nanoseconds of each unit that Go knows.
  package static let goUnits: [String: Double] = [
    "ns": 1, "us": 1e3, "\u{b5}s": 1e3, "\u{3bc}s": 1e3, "ms": 1e6, "s": 1e9, "m": 60e9,
    "h": 3_600e9,
  ]

  /// Returns nil if the text is malformed, or has another unit.
  package static func nanoseconds(in text: Substring, units: [String: Double] = goUnits) -> Double?
  {
    var rest: Substring.UTF8View = text.utf8
    let sign: Double = rest.first == UInt8(ascii: "-") ? -1 : 1
    if rest.first.map("+-".utf8.contains) == true { rest = rest.dropFirst() }
    if rest.elementsEqual("0".utf8) { return 0 }
    let isNumeric: (UInt8) -> Bool = "0123456789.".utf8.contains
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

extension Duration {
  /// Upper bound of a duration that is read from a text, in milliseconds: about 30,000 years.
  private static let longest = 1e15

  /// Reads a duration such as `500ms`, `30s`, `5m` or `1h30m`, or a plain number.
  ///
  /// - Parameter unit: the unit of a plain number; nil if a unit is required, as in Go.
  /// - Returns: nil if the text is no duration, or a negative or endless one.
  package init?(text: String, unit: Duration? = .seconds(1)) {
    let milliseconds: Double? =
      if let unit, let number = Double(text) {
        number * (unit / .milliseconds(1))
      } else {
        DurationText.nanoseconds(in: text[...]).map { $0 / 1e6 }
      }
    guard let milliseconds, milliseconds >= 0, milliseconds < Duration.longest else { return nil }
    self = .milliseconds(milliseconds)
  }
}
