/// A failure to read, validate or edit a local clone.
package struct CheckoutError: Error, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The content of the repository is invalid.
    case invalid
    /// There is no result: a commit, a file or a key is missing or unreadable.
    case unknown
  }

  package let kind: Kind
  package let description: String

  init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
