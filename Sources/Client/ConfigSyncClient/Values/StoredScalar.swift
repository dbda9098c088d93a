import Foundation
import RecordModel
import TextCoding

/// A type that is read from one value, in the way in which people write it in configuration files.
protocol StoredScalar {
  /// The words after "expected" in an error.
  static var expectation: String { get }
  /// Returns nil if the value is not of this type.
  static func read(_ value: ValueTree) -> Self?
}

extension StoredScalar {
  /// The type that a value must have in Git for strict decoding; nil for any.
  static var kind: ConfigKeys.Kind? {
    switch self {
    case is Bool.Type: .boolean
    case is any Numeric.Type: .number
    case is Data.Type: nil
    default: .string
    }
  }
}

extension ValueTree {
  /// The text of a number, whether a document has it in quotes or not.
  fileprivate var digits: String? {
    text.flatMap { JSONReader.read(Array($0.utf8)) == .number($0) ? $0 : nil }
  }
}

extension StoredScalar where Self: FixedWidthInteger {
  static var expectation: String {
    bitWidth >= 64 && isSigned ? "an integer (\(self))" : "an integer from \(min) to \(max)"
  }

  static func read(_ value: ValueTree) -> Self? {
    guard let digits = value.digits else { return nil }
    if let number = Self(digits) { return number }
    // JSON Schema takes `3.0` and `1e3` for integers. A `Double` is exact for up to 15 digits.
    guard digits.count <= 15, let number = Double(digits), abs(number) < 1e15 else { return nil }
    return Self(exactly: number)
  }
}

extension StoredScalar where Self: FloatingPoint & LosslessStringConvertible {
  static var expectation: String { "a number (\(self))" }

  static func read(_ value: ValueTree) -> Self? {
    value.digits.flatMap(Self.init).flatMap { $0.isFinite ? $0 : nil }
  }
}

extension Int: StoredScalar {}
extension Int8: StoredScalar {}
extension Int16: StoredScalar {}
extension Int32: StoredScalar {}
extension Int64: StoredScalar {}
extension Int128: StoredScalar {}
extension UInt: StoredScalar {}
extension UInt8: StoredScalar {}
extension UInt16: StoredScalar {}
extension UInt32: StoredScalar {}
extension UInt64: StoredScalar {}
extension UInt128: StoredScalar {}
extension Float: StoredScalar {}
extension Double: StoredScalar {}

extension Decimal: StoredScalar {
  static let expectation = "a number (Decimal)"
  static func read(_ value: ValueTree) -> Decimal? { value.digits.flatMap { Decimal(string: $0) } }
}

extension String: StoredScalar {
  static let expectation = "a string"
  static func read(_ value: ValueTree) -> String? { value.text }
}

extension Bool: StoredScalar {
  static let expectation = "true or false"
  static func read(_ value: ValueTree) -> Bool? { value.text.flatMap(Bool.init) }
}

extension Duration: StoredScalar {
  static let expectation = "a duration such as 500ms, 30s or 1h30m"
  static func read(_ value: ValueTree) -> Duration? { value.text.flatMap { Duration(text: $0) } }
}

extension URL: StoredScalar {
  static let expectation = "a URL"

  static func read(_ value: ValueTree) -> URL? {
    value.text.flatMap { URL(string: $0, encodingInvalidCharacters: false) }
  }
}

extension Data: StoredScalar {
  static let expectation = "bytes"

  static func read(_ value: ValueTree) -> Data? {
    if case .stored(let entry) = value, !value.isNull { return Data(entry.bytes) }
    return value.text.map { Data($0.utf8) }
  }
}

extension Date: StoredScalar {
  static let expectation = "a date such as 2030-01-31 or 2030-01-31T08:00:00Z"

  /// Foundation alone would take February 30, and text after the date.
  static func read(_ value: ValueTree) -> Date? {
    let form =
      /(\d{4}-\d\d-\d\d)(?:[T ]((?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d)(\.\d+)?(Z|[+-]\d\d:\d\d))?/
    guard
      let (_, day, time, fraction, zone) = value.text?.uppercased().wholeMatch(of: form)?.output,
      let midnight = try? Date("\(day)T00:00:00Z", strategy: .iso8601),
      midnight.formatted(.iso8601).hasPrefix(day),
      let date = try? Date("\(day)T\(time ?? "00:00:00")\(zone ?? "Z")", strategy: .iso8601)
    else { return nil }
    return date + (fraction.flatMap(Double.init) ?? 0)
  }
}
