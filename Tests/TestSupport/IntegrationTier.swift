import Foundation
package import Testing

extension Trait where Self == ConditionTrait {
  /// Leaves a test or suite to `make integration`, because it needs another project's server or takes long.
  /// `Scripts/test.py` finds the trait in the source, so it must come first among the traits.
  package static var integration: Self {
    .enabled(
      if: ProcessInfo.processInfo.environment["INTEGRATION"] == "1",
      "it runs with 'make integration', or with INTEGRATION=1")
  }
}
