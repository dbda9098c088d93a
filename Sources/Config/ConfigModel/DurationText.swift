extension Duration {
  private static let units: [(name: String, milliseconds: Double)] = [
    ("ms", 1), ("h", 3_600_000), ("m", 60_000), ("s", 1000),
  ]
  /// Upper bound of a duration that is read from a text, in milliseconds: about 30,000 years.
  private static let longest = 1e15

  /// Reads a duration such as `500ms`, `30s`, `5m` or `1h30m`, or a plain number.
  ///
  /// - Parameter unit: the unit of a plain number.
  /// - Returns: nil if the text is no duration, or a negative or endless one.
  public init?(text: String, unit: Duration = .seconds(1)) {
    let milliseconds: Double
    if let number = Double(text) {
      milliseconds = number * (unit / .milliseconds(1))
    } else {
      var (rest, total) = (text[...], 0.0)
      while !rest.isEmpty {
        let digits = rest.prefix { $0.isNumber || $0 == "." }
        rest = rest.dropFirst(digits.count)
        guard let count = Double(digits),
          let unit = Duration.units.first(where: { rest.hasPrefix($0.name) })
        else { return nil }
        total += count * unit.milliseconds
        rest = rest.dropFirst(unit.name.count)
      }
      guard !text.isEmpty else { return nil }
      milliseconds = total
    }
    guard milliseconds >= 0, milliseconds < Duration.longest else { return nil }
    self = .milliseconds(milliseconds)
  }
}
