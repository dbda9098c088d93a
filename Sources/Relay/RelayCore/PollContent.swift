package import RecordModel

/// A prefix at one revision, as far as the decisions about a polling instance depend on it.
package protocol PollContent {
  associatedtype Version: Identifiable<String> & Sendable
  associatedtype Problem: Error & CustomStringConvertible

  var position: ConsumerRecord.Position { get }
  var live: Result<Version, Problem> { get }
  /// The selection and the state of the candidate; nil if the instance can't be a canary.
  var staged: CanaryState.Prefix? { get }
  /// Nil unless there is a selection.
  var candidate: Result<Version, Problem>? { get }
  var hasSecrets: Bool { get }

  /// Returns a service's reason for a rejection without the secrets that it may quote.
  func redacting(_ reason: String) -> String
}
