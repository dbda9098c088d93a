/// A configuration for unit tests, which changes when the test says so and uses no network.
public struct FakeConfiguration<Value: Sendable>: Sendable {
  /// The configuration to give to the code under test.
  public let live: LiveConfiguration<Value>

  public init(_ value: Value) { live = LiveConfiguration(faking: value) }

  /// Replaces the value, as a commit would.
  ///
  /// - Precondition: calls do not overlap.
  public func publish(_ value: Value) {
    live.newest.replace(.init(value: value, revision: live.current.revision + 1, origin: .cluster))
  }
}
