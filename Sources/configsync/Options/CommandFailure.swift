import ArgumentParser
import Checkout
import Compiler
import Foundation
import Operations
import Records

/// Error that ends a command with an exit code. An empty description prints nothing.
struct CommandFailure: Error, CustomStringConvertible {
  /// Exit codes of all commands.
  enum Kind: Int32 {
    /// The answer is no: invalid, different, drifted or refused.
    case no = 1
    /// The answer is unknown: wrong usage, failed input or output, or no cluster.
    case unknown = 2
    /// Something would change (`plan --detailed-exitcode`).
    case change = 3
  }

  var kind: Kind
  var description: String

  init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}

extension CommandFailure {
  init(_ error: OperationError) {
    self.init(error.kind == .refused ? .no : .unknown, printable(Array(error.description.utf8)))
  }

  init(_ error: HistoryResolver.Failure) {
    self.init(error.isDefinite ? .no : .unknown, printableLine(error.description))
  }
}
