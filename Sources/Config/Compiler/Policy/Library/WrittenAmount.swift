/// Parsers of numbers with a suffix for their scale.
enum WrittenAmount {
  private static let prefixes: [String] = ["k", "m", "g", "t", "p", "e"]
  /// The powers of ten of Kubernetes' decimal suffixes.
  private static let exponents: [String: Int] = [
    "n": -9, "u": -6, "m": -3, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18,
  ]
  private static let binarySuffixes: [String] = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]

  /// Returns the bytes of a size, whose case doesn't matter; nil if it is malformed.
  ///
  /// `MB` counts in thousands. `MiB` and `Mi` count in 1,024s, and so does `m`, as in the JVM, nginx and Docker.
  static func bytes(in text: String) -> Double? {
    let (digits, rest) = split(text.drop(while: \.isWhitespace))
    let words: [Substring] = rest.lowercased().split(whereSeparator: \.isWhitespace)
    guard let count = Double(digits), words.count == 1, let unit: Substring = words.first else {
      return nil
    }
    if unit == "b" { return count }
    guard let index: Int = prefixes.firstIndex(of: String(unit.prefix(1))) else { return nil }
    return switch unit.dropFirst() {
    case "b": Double("\(digits)e\(3 * (index + 1))")
    case "", "i", "ib": count * Double(1 << (10 * (index + 1)))
    default: nil
    }
  }

  /// Returns the value of a Kubernetes quantity with a suffix, such as `500m` or `2Gi`; nil if it is malformed.
  static func quantity(in text: String) -> Double? {
    let (digits, suffix) = split(text[...])
    if let index: Int = binarySuffixes.firstIndex(of: String(suffix)) {
      return Double(digits).map { $0 * Double(1 << (10 * (index + 1))) }
    }
    // Parsing the exponent rounds only once, so that `100m` equals `0.1`.
    return exponents[String(suffix)].flatMap { Double("\(digits)e\($0)") }
  }

  private static func split(_ text: Substring) -> (digits: Substring, rest: Substring) {
    let digits: Substring = text.prefix(while: "+-.0123456789".contains)
    return (digits, text[digits.endIndex...])
  }
}
