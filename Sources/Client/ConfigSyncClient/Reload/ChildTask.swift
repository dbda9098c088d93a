/// Runs one round of a long-lived loop in a child task.
///
/// A task keeps the memory of its deepest call stack until it ends, which adds up in a process with hundreds of consumers.
func inChildTask<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws
  -> Value
{
  try await withThrowingTaskGroup(of: Value.self) { group in
    group.addTask { try await body() }
    guard let value: Value = try await group.next() else {
      preconditionFailure("the group has a task")
    }
    return value
  }
}
