/// Conversion of numbers to the syntax of JSON, without losing a digit.
enum Numbers {
  /// Returns the decimal text of an integer with `digits` in base `radix`, without leading zeros
  /// and without a sign for zero.
  static func integer(_ digits: some Sequence<UInt8>, radix: Int, isNegative: Bool) -> String {
    // Each limb holds nine decimal digits, the least significant first. To save passes over the
    // limbs, several digits are collected in `value` before they are added.
    var limbs: [UInt64] = [0]
    var (value, scale) = (UInt64(0), UInt64(1))
    func add() {
      var carry = value
      for index in limbs.indices {
        carry += limbs[index] * scale
        limbs[index] = carry % Numbers.limb
        carry /= Numbers.limb
      }
      if carry > 0 { limbs.append(carry) }
      (value, scale) = (0, 1)
    }
    for digit in digits {
      guard let digit = Character(UnicodeScalar(digit)).hexDigitValue else { continue }
      value = value * UInt64(radix) + UInt64(digit)
      scale *= UInt64(radix)
      if scale * UInt64(radix) > Numbers.limb { add() }
    }
    add()
    let written = limbs.reversed().map { limb in
      let digits = String(limb)
      return String(repeating: "0", count: Numbers.limbDigits - digits.count) + digits
    }
    return signed(written.joined(), isNegative)
  }

  private static let limb: UInt64 = 1_000_000_000
  private static let limbDigits = 9

  /// Returns a decimal integer without leading zeros.
  ///
  /// - Parameter digits: the integer as written, without its sign.
  static func decimal(_ digits: some StringProtocol, isNegative: Bool) -> String {
    signed(String(digits), isNegative)
  }

  private static func signed(_ digits: String, _ isNegative: Bool) -> String {
    let significant = digits.drop { $0 == "0" }
    if significant.isEmpty { return "0" }
    return (isNegative ? "-" : "") + significant
  }

  /// Returns a number with a fraction or an exponent, changed only as far as JSON demands: without
  /// `_`, leading `+` and leading zeros, and with digits on both sides of the point.
  static func float(_ text: some StringProtocol) -> String {
    var rest = text.filter { $0 != "_" }[...]
    var result = ""
    if let sign = rest.first, sign == "-" || sign == "+" {
      if sign == "-" { result = "-" }
      rest = rest.dropFirst()
    }
    let mantissa = rest.prefix { $0 != "e" && $0 != "E" }
    let exponent = rest.dropFirst(mantissa.count)
    let whole = mantissa.prefix { $0 != "." }
    let significant = whole.drop { $0 == "0" }
    result += significant.isEmpty ? "0" : String(significant)
    if mantissa.count > whole.count {
      let fraction = String(mantissa.dropFirst(whole.count + 1))
      result += "." + (fraction.isEmpty ? "0" : fraction)
    }
    return result + String(exponent)
  }
}
