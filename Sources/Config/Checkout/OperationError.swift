/// The reason why a user's request was not carried out.
package struct OperationError: Error, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The answer is a definite no.
    case refused
    /// The request is incomplete, or its outcome can't be determined.
    case unknown
  }

  package let kind: Kind
  package let description: String

  package init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
