extension Duration {
  private static let millisecondsPerUnit: [String: Double] = [
    "h": 3_600_000, "m": 60_000, "s": 1000, "ms": 1, "us": 1e-3, "µs": 1e-3, "ns": 1e-6,
  ]
  /// Upper bound of a duration that is read from a text, in milliseconds: about 30,000 years.
  private static let longest = 1e15

  /// Reads a duration such as `500ms`, `30s`, `5m` or `1h30m`, or a plain number.
  ///
  /// - Parameter unit: the unit of a plain number; nil if a unit is required, as in Go.
  /// - Returns: nil if the text is no duration, or a negative or endless one.
  package init?(text: String, unit: Duration? = .seconds(1)) {
    let milliseconds: Double
    if let unit, let number = Double(text) {
      milliseconds = number * (unit / .milliseconds(1))
    } else {
      var (rest, total) = (text[...], 0.0)
      while !rest.isEmpty {
        let digits = rest.prefix { $0.isNumber || $0 == "." }
        rest = rest.dropFirst(digits.count)
        let name: Substring = rest.prefix(while: \.isLetter)
        rest = rest.dropFirst(name.count)
        guard let count = Double(digits), let scale = Duration.millisecondsPerUnit[String(name)]
        else { return nil }
        total += count * scale
      }
      guard !text.isEmpty else { return nil }
      milliseconds = total
    }
    guard milliseconds >= 0, milliseconds < Duration.longest else { return nil }
    self = .milliseconds(milliseconds)
  }
}
