import Foundation
import Identity

/// The reason why a token was refused. It never contains the token.
package struct TokenRefusal: Error, Hashable, CustomStringConvertible {
  /// The kind of a refusal, as logs and metrics name it.
  package enum Cause: String, CaseIterable, Sendable {
    case malformed, expired, issuer, audience, algorithm, signature, claim
    case notYetValid = "not-yet-valid"
    case unknownKey = "unknown-key"
    case unknownUser = "unknown-user"
    case unknownToken = "unknown-token"
    /// The token was valid until its user changed.
    case revoked
  }

  package var cause: Cause
  /// The part that the token's holder may see: facts about the token, not the member's settings.
  package var clientMessage: String
  /// True if the token may be valid, but its issuer's keys are unavailable.
  var isUnchecked: Bool = false
  /// Further facts for the operator, such as the expected value.
  private var note: String?

  init(_ cause: Cause, _ clientMessage: String, note: String? = nil) {
    self.cause = cause
    self.clientMessage = clientMessage
    self.note = note
  }

  /// The complete reason, for the member's log.
  package var description: String { note.map { "\(clientMessage) (\($0))" } ?? clientMessage }

  /// Values of a list that a message shows. It only counts the rest.
  private static let shownValues: Int = 5
  /// The end of the year 9999 in Unix time. A later time is shown as this one.
  private static let latestTime: Double = 253_402_300_799

  /// Returns a claim or another untrusted string in quotes, cut short and without control characters.
  static func quoted(_ text: String) -> String {
    "'" + LogLimiter.printable(text).replacing("'", with: "\\'") + "'"
  }

  static func quoted(_ values: [String]) -> String {
    guard !values.isEmpty else { return "none" }
    let shown: String = values.prefix(shownValues).map { quoted($0) }.joined(separator: ", ")
    return values.count > shownValues ? "\(shown) and \(values.count - shownValues) more" : shown
  }

  static func time(_ seconds: Double) -> String {
    Date(timeIntervalSince1970: min(max(seconds, 0), latestTime)).formatted(.iso8601)
  }

  static func expired(at seconds: Double) -> TokenRefusal {
    TokenRefusal(.expired, "the token expired at \(time(seconds))")
  }
}
