import StoreModel
import TextCoding

extension ConfigClient {
  /// Runs a request, and adds the user and the keys to a permission error that doesn't name them.
  /// etcd sends no explanation.
  ///
  /// - Parameter verb: `read`, `write`, `delete` or `watch`.
  func namingDenial<Value>(
    to verb: String, _ ranges: @autoclosure () -> [ClientRange], _ request: () async throws -> Value
  ) async throws -> Value {
    do {
      return try await request()
    } catch let error as ClientError {
      throw error.naming(user: login.user, verb: verb, ranges: ranges())
    }
  }
}

extension ClientError {
  private static let deniedMessage: String = "etcdserver: permission denied"

  /// Returns the error with an explanation before etcd's message, if it is an unexplained denial.
  func naming(user: String?, verb: String, ranges: [ClientRange]) -> ClientError {
    guard cause == .permissionDenied, detail == nil, let first: ClientRange = ranges.first,
      description.hasSuffix(ClientError.deniedMessage)
    else { return self }
    let subject: String = user.map { "user \(KeyRangeText.quoted($0.utf8))" } ?? "this user"
    let keys: String = KeyRangeText.describe(key: first.wire.key, end: first.wire.end)
    let others: String = ranges.count > 1 ? ", or one of \(ranges.count - 1) other keys" : ""
    let explanation: String = "\(subject) has no permission to \(verb) \(keys)\(others)"
    var named: ClientError = self
    named.detail = explanation
    named.description =
      description.dropLast(ClientError.deniedMessage.count)
      + "\(explanation): \(ClientError.deniedMessage)"
    return named
  }
}
