/// A lease that lets one of several reconcilers of a source work while the others rest.
///
/// The lease only saves work. Correctness does not depend on it: each transaction is fenced by the
/// store's head.
public protocol SourceLease: Sendable {
  /// Time that a resting reconciler waits before it asks again.
  var pause: Duration { get }
  /// True if one reconciler works for all sources, so that the answer does not depend on the name.
  var isOfAllSources: Bool { get }
  /// Takes the lease of a source, unless another reconciler has it.
  ///
  /// - Returns: the name of the other holder; nil if this reconciler has the lease.
  /// - Throws: `StoreFailure` if the holder can't be found out.
  func holder(of source: String) async throws -> String?
  /// Returns the name of another reconciler that has the lease, without taking it; nil if there is
  /// none.
  func otherHolder(of source: String) async throws -> String?
  /// Releases the lease, so that another reconciler can take it.
  func release(_ source: String) async
  /// Tells readers of the store that this reconciler works for the source, if the lease itself does not.
  func announce(_ source: String) async
}

extension SourceLease {
  public func announce(_ source: String) async {}
}
