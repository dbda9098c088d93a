import TextCoding

extension Duration {
  /// Parses a duration as Go writes it: `1h30m`, `1.5h`, `90s`, `500ms`. Returns nil if it is
  /// malformed or longer than a hundred years.
  package init?(goText text: String) {
    guard let duration = Duration(text: text, unit: nil), duration < .seconds(100 * 366 * 86400)
    else { return nil }
    self = duration
  }
}
