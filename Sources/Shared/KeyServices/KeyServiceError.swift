/// A failure to use a key file, AWS KMS or Vault. It never contains a key, a token or a value.
package struct KeyServiceError: Error, Hashable, Sendable, CustomStringConvertible {
  package var description: String
  /// True if the same request may succeed later without a change by an operator.
  package var isTransient: Bool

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
}
