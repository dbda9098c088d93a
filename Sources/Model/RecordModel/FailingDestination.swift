/// A destination of commit statuses or events to which a reconciler can't deliver.
package struct FailingDestination: Hashable, Sendable, Codable {
  /// The most destinations that a reconciler's record lists. Its metrics have all of them.
  package static let limit: Int = 20

  /// The kind and the host, without the secret parts of a URL.
  package let name: String
  /// Its entry in the reconciler's config file, or its flag.
  package let position: String
  package let getsStatuses: Bool
  package let reason: String
  /// The time of the first failure in the format of RFC 3339.
  package let since: String

  package init(name: String, position: String, getsStatuses: Bool, reason: String, since: String) {
    self.name = name
    self.position = position
    self.getsStatuses = getsStatuses
    self.reason = reason
    self.since = since
  }
}
