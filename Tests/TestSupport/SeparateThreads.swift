import Foundation
public import Testing

/// A trait for tests that compute for seconds, or wait for programs without suspending.
///
/// All asynchronous tests share as many threads as the machine has cores. If such tests hold these
/// threads, the servers of other tests answer no request meanwhile. With this trait, a test runs on
/// threads that no other test needs.
public struct SeparateThreads: TestTrait, SuiteTrait, TestScoping {
  public func provideScope(
    for test: Test, testCase: Test.Case?,
    performing work: @concurrent @Sendable () async throws -> Void
  ) async throws {
    try await withTaskExecutorPreference(SeparateExecutor.shared) { try await work() }
  }
}

extension Trait where Self == SeparateThreads {
  public static var onSeparateThreads: Self { SeparateThreads() }
}

/// The threads of the tests with the trait `onSeparateThreads`.
private final class SeparateExecutor: TaskExecutor {
  static let shared = SeparateExecutor()

  /// Maximum number of jobs that run at a time; the others wait.
  private static let width = 4

  private let jobs = OperationQueue()

  private init() { jobs.maxConcurrentOperationCount = SeparateExecutor.width }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    let executor = asUnownedTaskExecutor()
    jobs.addOperation { job.runSynchronously(on: executor) }
  }
}
