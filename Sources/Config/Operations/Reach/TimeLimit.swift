import Checkout

/// Runs `body`, and cancels it once a time is up.
///
/// - Parameter limit: nil for none.
/// - Throws: `OperationError` if the time is up.
func withTimeLimit<Result: Sendable>(
  _ limit: Duration?, _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
  guard let limit else { return try await body() }
  return try await withThrowingTaskGroup(of: Result.self) { tasks in
    tasks.addTask { try await body() }
    tasks.addTask {
      try await Task.sleep(for: limit)
      throw OperationError(.unknown, "no response within \(limit.components.seconds) seconds")
    }
    defer { tasks.cancelAll() }
    guard let result = try await tasks.next() else { throw CancellationError() }
    return result
  }
}
