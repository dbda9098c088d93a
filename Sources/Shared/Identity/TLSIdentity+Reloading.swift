package import Logging

extension TLSIdentity {
  /// Reloads the files whenever they change, until the task is cancelled. Logs each reload, and each
  /// invalid file once.
  ///
  /// - Parameter inspect: is called at the start and after each poll.
  package func keepReloading(
    logger: Logger, every interval: Duration = TLSIdentity.lookInterval, inspect: () -> Void = {}
  ) async {
    inspect()
    while (try? await Task.sleep(for: interval)) != nil {
      switch look() {
      case .unchanged: break
      case .reloaded: logger.notice("new TLS files are in use")
      case .refused(let error):
        logger.error(
          "the new TLS files are invalid; keeping the previous ones",
          metadata: ["error": "\(error)"])
      }
      inspect()
    }
  }
}
