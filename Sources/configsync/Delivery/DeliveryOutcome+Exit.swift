import Checkout
import GitSource
import Operations

extension DeliveryOutcome {
  /// - Throws: `CommandFailure` with the exit code, unless that is 0.
  func exit() throws {
    if let failure { throw CommandFailure(OperationError(failure, "")) }
  }
}

extension CommandFailure {
  /// Returns the error of a delivery with the exit code that it deserves.
  static func ofDelivery(_ error: any Error) -> any Error {
    if let error = error as? OperationError { return CommandFailure(error) }
    guard let error = error as? GitError else { return error }
    let isConflict: Bool = if case .conflicts = error { true } else { false }
    return CommandFailure(isConflict ? .no : .unknown, error.description)
  }
}
