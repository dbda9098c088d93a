import ConfigSyncClient

/// The limits of a template.
enum TemplateLimits {
  /// Levels of nested sections, and of nested function calls. A deeper template is an error.
  static let sectionDepth: Int = 100
  static let callDepth: Int = 16
  /// Size of a delimiter. A longer one is an error.
  static let delimiterBytes: Int = 16
  /// Width of `indent`. A larger one is rejected.
  static let indentColumns: Int = 1000
  /// Size of the output, and of the result of a function. More is rejected.
  static let outputBytes: Int = 64 << 20
  /// Work for one output. More is rejected. A step is a tag, a piece of text, an iteration, a
  /// lookup, or `bytesPerStep` bytes that a function reads or writes.
  static let steps: Int = 10_000_000
  static let bytesPerStep: Int = 16
  /// Steps between two checks for cancellation.
  static let stepsPerCheck: Int = 1024
}

/// The work and the output that one rendering may still use.
final class TemplateBudget {
  private let steps: Int
  private let outputBytes: Int
  private(set) var stepsUsed: Int = 0
  private var nextCheck: Int = 0

  init(steps: Int = TemplateLimits.steps, outputBytes: Int = TemplateLimits.outputBytes) {
    self.steps = steps
    self.outputBytes = outputBytes
  }

  /// Counts one step, and those for reading some bytes.
  ///
  /// - Throws: `ConfigRejection` at the limit; `CancellationError` if the task is cancelled.
  func spend(bytes: Int = 0) throws {
    stepsUsed += 1 + bytes / TemplateLimits.bytesPerStep
    guard stepsUsed <= steps else {
      throw ConfigRejection("the template takes more than \(steps) steps: nest fewer loops")
    }
    guard stepsUsed >= nextCheck else { return }
    nextCheck = stepsUsed + TemplateLimits.stepsPerCheck
    try Task.checkCancellation()
  }

  /// - Throws: `ConfigRejection` if an output of this size is too large.
  func check(size: Int) throws {
    guard size <= outputBytes else {
      throw ConfigRejection("the template produces more than \(outputBytes) bytes")
    }
  }
}
