/// A failed request. Its description never quotes the data of a Secret.
package struct KubernetesError: Error, CustomStringConvertible {
  /// True if the object has changed since it was read.
  package var isConflict: Bool
  /// True if a retry may succeed without an operator.
  package var isTemporary: Bool
  package var description: String

  package init(isConflict: Bool = false, isTemporary: Bool = false, description: String) {
    self.isConflict = isConflict
    self.isTemporary = isTemporary
    self.description = description
  }

  /// Describes a refusal without quoting the server's message, in which a webhook may repeat the data.
  ///
  /// - Parameter role: the name of the caller's Role, for people.
  package static func cause(of status: Int, message: String, role: String) -> String {
    if let verb: String = ["get", "create", "patch", "delete"].first(where: {
      message.contains("cannot \($0) resource")
    }) {
      return "\(role) lacks the verb '\(verb)'"
    }
    if message.contains("exceeded quota") { return "it would exceed a ResourceQuota" }
    if message.contains("denied") { return "an admission policy or webhook denied the request" }
    switch status {
    case 401: return "the token is invalid or has expired"
    case 404: return "the namespace does not exist"
    case 422: return "the data is invalid, perhaps for the Secret's type"
    default: return "the API server responded with \(status)"
    }
  }
}
