/// A JSON number with all its digits: `digits` × 10^`exponent`, normalized so that equal numbers
/// have equal fields.
///
/// JSON Schema compares numbers by their mathematical value (2020-12 core §4.2.2, validation §6.2).
package struct ExactNumber: Hashable, Sendable {
  /// Upper bound of an exponent; a larger one is reduced to it. No file could hold as many digits.
  private static let largestExponent = 1 << 40
  private var isNegative = false
  /// Decimal digits, highest first, without zeros at either end; empty for zero.
  private var digits: [UInt8] = []
  private var exponent = 0

  /// - Parameter json: a number as JSON writes it (RFC 8259 §6).
  package init?(json: String) {
    var bytes = Array(json.utf8)[...]
    if bytes.first == UInt8(ascii: "-") {
      isNegative = true
      bytes = bytes.dropFirst()
    }
    var point = 0
    var hasPoint = false
    while let byte = bytes.first {
      switch byte {
      case UInt8(ascii: "0")...UInt8(ascii: "9"):
        digits.append(byte - UInt8(ascii: "0"))
        if hasPoint { point += 1 }
      case UInt8(ascii: "."): hasPoint = true
      case UInt8(ascii: "e"), UInt8(ascii: "E"):
        exponent = ExactNumber.exponent(bytes.dropFirst())
        bytes = []
        continue
      default: return nil
      }
      bytes = bytes.dropFirst()
    }
    guard !digits.isEmpty else { return nil }
    exponent -= point
    normalize()
  }

  init(_ count: Int) {
    isNegative = count < 0
    digits = String(count.magnitude).utf8.map { $0 - UInt8(ascii: "0") }
    normalize()
  }

  private static func exponent(_ text: ArraySlice<UInt8>) -> Int {
    let isNegative = text.first == UInt8(ascii: "-")
    var value = 0
    for byte in text where byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") {
      value = min(value * 10 + Int(byte - UInt8(ascii: "0")), largestExponent)
    }
    return isNegative ? -value : value
  }

  private mutating func normalize() {
    let leading = digits.prefix { $0 == 0 }.count
    digits.removeFirst(leading)
    while digits.last == 0 {
      digits.removeLast()
      exponent += 1
    }
    if digits.isEmpty { (isNegative, exponent) = (false, 0) }
  }

  var isZero: Bool { digits.isEmpty }

  /// True if the number has no fraction: `1.0` and `1e3` are integers.
  var isInteger: Bool { exponent >= 0 }

  /// The number as an `Int`: 0 if it is negative, `Int.max` if it has more than 18 digits, nil if
  /// it has a fraction.
  var count: Int? {
    guard isInteger else { return nil }
    if isNegative { return 0 }
    guard digits.count + exponent <= 18 else { return Int.max }
    var value = 0
    for digit in digits { value = value * 10 + Int(digit) }
    for _ in 0..<exponent { value *= 10 }
    return value
  }

  /// Text that two numbers share only if they are equal.
  var canonical: String {
    (isNegative ? "-" : "") + String(decoding: digits.map { $0 + 48 }, as: UTF8.self)
      + "e\(exponent)"
  }

  /// Returns whether the number is a multiple of `divisor`, or nil if `steps` run out first.
  ///
  /// - Precondition: `divisor` is not zero.
  /// - Complexity: O(*n*) in the digits if the divisor has at most 18 digits, otherwise O(*n* ×
  ///   *m*).
  func isMultiple(of divisor: ExactNumber, steps: inout Int) -> Bool? {
    precondition(!divisor.isZero, "no number is divided by zero")
    if isZero { return true }
    // `digits` has no zero at its end, so it is no multiple of 10. If the divisor has the larger
    // exponent, the quotient can't be whole.
    let zeros = exponent - divisor.exponent
    guard zeros >= 0 else { return false }
    if divisor.digits.count <= 18 {
      steps -= digits.count / 4
      return steps > 0 ? isMultiple(of: divisor.smallDigits, zeros: zeros) : nil
    }
    // Each digit costs up to nine subtractions of the divisor. A huge `zeros` is refused first,
    // since the product below could overflow.
    guard zeros < steps else {
      steps = 0
      return nil
    }
    steps -= (digits.count + zeros) * divisor.digits.count
    return steps > 0 ? isMultiple(ofLong: divisor.digits, zeros: zeros) : nil
  }

  private var smallDigits: UInt64 { digits.reduce(0) { $0 * 10 + UInt64($1) } }

  private func isMultiple(of divisor: UInt64, zeros: Int) -> Bool {
    var rest = UInt128(0)
    let wide = UInt128(divisor)
    for digit in digits { rest = (rest * 10 + UInt128(digit)) % wide }
    // Multiplies the remainder by 10^`zeros` through squaring. All factors are below 2^60, so their
    // products fit in 128 bits.
    var (power, left) = (UInt128(10) % wide, zeros)
    while left > 0 {
      if left & 1 == 1 { rest = rest * power % wide }
      power = power * power % wide
      left >>= 1
    }
    return rest == 0
  }

  private func isMultiple(ofLong divisor: [UInt8], zeros: Int) -> Bool {
    // `other` and `rest` begin with their lowest digit.
    let other = Array(divisor.reversed())
    var rest: [UInt8] = []
    for place in 0..<(digits.count + zeros) {
      rest.insert(place < digits.count ? digits[place] : 0, at: 0)
      while ExactNumber.isSmaller(other, orEqualTo: rest) {
        ExactNumber.subtract(other, from: &rest)
      }
    }
    return rest.allSatisfy { $0 == 0 }
  }

  private static func isSmaller(_ left: [UInt8], orEqualTo right: [UInt8]) -> Bool {
    let length = right.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0
    guard left.count == length else { return left.count < length }
    for place in (0..<length).reversed() where left[place] != right[place] {
      return left[place] < right[place]
    }
    return true
  }

  private static func subtract(_ left: [UInt8], from right: inout [UInt8]) {
    var borrow: Int8 = 0
    for place in right.indices {
      var digit = Int8(right[place]) - borrow - (place < left.count ? Int8(left[place]) : 0)
      borrow = digit < 0 ? 1 : 0
      if digit < 0 { digit += 10 }
      right[place] = UInt8(digit)
    }
    while right.last == 0 { right.removeLast() }
  }
}

extension ExactNumber: Comparable {
  package static func < (left: ExactNumber, right: ExactNumber) -> Bool {
    if left.isNegative != right.isNegative { return left.isNegative }
    return left.isNegative
      ? isSmallerMagnitude(right, than: left) : isSmallerMagnitude(left, than: right)
  }

  private static func isSmallerMagnitude(_ left: ExactNumber, than right: ExactNumber) -> Bool {
    if left.isZero || right.isZero { return left.isZero && !right.isZero }
    let (leftTop, rightTop) = (
      left.digits.count + left.exponent, right.digits.count + right.exponent
    )
    if leftTop != rightTop { return leftTop < rightTop }
    return left.digits.lexicographicallyPrecedes(right.digits)
  }
}
