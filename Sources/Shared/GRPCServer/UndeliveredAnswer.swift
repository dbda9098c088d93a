import Synchronization

/// The work to undo if the answer of a call can't be sent, because the client has gone or the
/// deadline has passed.
///
/// An answer counts as delivered once its connection has taken it for sending.
package final class UndeliveredAnswer: Sendable {
  private struct State {
    var isLost = false
    var undo: (@Sendable () -> Void)?
  }

  private let state = Mutex(State())

  package init() {}

  /// Sets the function that undoes the call. It runs once: when the answer is lost, or immediately
  /// if it is lost already.
  package func onLoss(_ undo: @escaping @Sendable () -> Void) {
    let isLost = state.withLock { state in
      if !state.isLost { state.undo = undo }
      return state.isLost
    }
    if isLost { undo() }
  }

  package func lose() {
    let undo = state.withLock { state in
      state.isLost = true
      return state.undo.take()
    }
    undo?()
  }
}
