extension Duration {
  /// Parses a duration as Go writes it: `1h30m`, `1.5h`, `90s`, `500ms`. Returns nil if it is
  /// malformed or longer than a hundred years.
  package init?(goText text: String) {
    let units = ["h": 3600.0, "m": 60, "s": 1, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9]
    var total = 0.0
    var rest = text[...]
    while !rest.isEmpty {
      let number = rest.prefix { $0.isASCII && $0.isNumber || $0 == "." }
      rest = rest.dropFirst(number.count)
      let unit = rest.prefix { $0.isLetter }
      rest = rest.dropFirst(unit.count)
      guard let value = Double(number), let scale = units[String(unit)] else { return nil }
      total += value * scale
    }
    guard !text.isEmpty, total < 100 * 366 * 86400 else { return nil }
    self = .seconds(total)
  }
}
