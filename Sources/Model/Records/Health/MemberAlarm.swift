/// An alarm that a member reports among the errors of its status, as `memberID:ID alarm:NAME (DETAIL)`.
package struct MemberAlarm: Hashable, Sendable {
  package enum Kind: String, Hashable, Sendable {
    case noSpace = "NOSPACE"
    case corrupt = "CORRUPT"
    case closed = "CLOSED"
    case masterKey = "MASTERKEY"
    case certificate = "CERTIFICATE"
  }

  /// The kind; nil for any other error.
  package let kind: Kind?
  /// The id of the affected member; nil if the error names none.
  package let member: UInt64?
  /// The error without the member's id.
  package let text: String

  init(statusError error: String) {
    var words: ArraySlice<Substring> = error.split(separator: " ")[...]
    member = words.first.flatMap { UInt64($0.trimmingPrefix("memberID:")) }
    if member != nil { words.removeFirst() }
    kind = words.first.flatMap { Kind(rawValue: String($0.trimmingPrefix("alarm:"))) }
    text = words.joined(separator: " ")
  }

  /// The text in parentheses; the whole text if there is none.
  var detail: String {
    guard let start = text.firstIndex(of: "("), text.hasSuffix(")") else { return text }
    return String(text[start...].dropFirst().dropLast())
  }
}
