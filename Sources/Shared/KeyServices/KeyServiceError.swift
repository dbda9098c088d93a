/// A failure to use a key file, AWS KMS or Vault. It never contains a key, a token or a value.
package struct KeyServiceError: Error, Hashable, Sendable, CustomStringConvertible {
  package var description: String
  /// True if the same request may succeed later without a change by an operator.
  package var isTransient: Bool
  /// True if the ciphertext belongs to a previous version of the master key that can no longer decrypt.
  package var isRetiredVersion: Bool = false

  package init(_ description: String, isTransient: Bool = false) {
    self.description = description
    self.isTransient = isTransient
  }
}

package enum KeyServiceLimits {
  /// Time for a request with its answer. After it, the service counts as unavailable.
  static let deadline = Duration.seconds(5)
  /// Size of an answer or a file. A larger one is an error.
  static let bytes = 8 << 20
  /// Retries of a request after a transient failure, as in Vault's client. Then the failure is reported.
  static let retries: Int = 2
  /// Delay before the first retry. It doubles with each further one.
  static let retryDelay: Duration = .milliseconds(500)
  /// Time after the first attempt within which a retry must start. A request that timed out is not retried.
  static let retryWindow: Duration = .seconds(4)
  /// Vault sessions, and sets of AWS credentials, that a process keeps. The least recently used is dropped.
  static let sessions: Int = 1_024
}
