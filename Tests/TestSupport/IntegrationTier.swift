import Foundation
package import Testing

extension Trait where Self == ConditionTrait {
  /// Leaves a test or suite to `make integration`, because it needs another project's server or takes long.
  package static var integration: Self {
    .enabled(
      if: ProcessInfo.processInfo.environment["INTEGRATION"] == "1",
      "it runs with 'make integration', or with INTEGRATION=1")
  }

  /// Leaves a test or suite to `make scenarios`, because CI has no time for it.
  package static var slow: Self {
    .enabled(
      if: ProcessInfo.processInfo.environment["INTEGRATION"] == "1",
      "it runs with 'make scenarios', or with INTEGRATION=1")
  }
}

extension Trait where Self == Comment {
  /// Marks a test that a busy machine can fail, because it depends on a short real time limit.
  /// `Scripts/test.py` runs such tests after all others, two at a time.
  package static func timed(_ limit: String) -> Self { Comment(rawValue: "timed: \(limit)") }
}
