import Logging

extension ClusterMember {
  /// Logs a failure of a service that runs on this member.
  package func logError(_ message: String, cause: String) {
    logger.error("\(message)", metadata: ["error": "\(cause)"])
  }
}
