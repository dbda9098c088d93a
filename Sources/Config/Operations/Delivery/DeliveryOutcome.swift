package import Checkout

/// The end of a delivery: whether the commit is live, and what is left to do.
package struct DeliveryOutcome: Sendable {
  /// The last line of the command's output.
  package var message: String
  package var isLive: Bool = false
  /// The current cluster's revision at which the commit went live; nil if there is none, or if it was live before.
  package var revision: Int64?
  /// Nil unless the command has failed at what it was asked for.
  package var failure: OperationError.Kind?

  package init(_ message: String, failure: OperationError.Kind? = nil) {
    self.message = message
    self.failure = failure
  }

  package init(live message: String, revision: Int64?) {
    self.message = message
    self.revision = revision
    isLive = true
  }

  /// Returns the outcome of a rollback that has nothing to write. It fails if the store has other values nonetheless.
  package static func unchanged(_ preview: RollbackPreview, otherwise message: String)
    -> DeliveryOutcome
  {
    preview.manualStep.map {
      DeliveryOutcome("not live: no commit is left to undo. " + $0, failure: .refused)
    } ?? DeliveryOutcome(live: message, revision: nil)
  }
}
