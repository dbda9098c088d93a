/// The limits on the evaluation of Jsonnet programs. A program that exceeds one fails.
public enum JsonnetLimits {
  /// Depth of nested calls.
  public static let stack = 500
  /// Address space of the evaluator's process.
  public static let memoryBytes = 2 << 30
  /// Time for one program.
  public static let seconds = 60
  /// Time for programs that are evaluated together. If it passes, each is evaluated alone.
  static let batchSeconds = 10
  /// Time for all programs of one commit.
  public static let totalSeconds = 300
  /// Size of one value, import or program.
  public static let frameBytes = 256 << 20
  /// Largest number of programs that are evaluated together.
  public static let batch = 100
  /// Size of an error message; a longer one is cut.
  public static let messageBytes = 2000
}

/// The time by which all evaluations of one commit must have ended.
public struct JsonnetDeadline: Sendable {
  let end: ContinuousClock.Instant

  /// Sets the deadline to `JsonnetLimits.totalSeconds` from now.
  public init() { end = ContinuousClock.now + .seconds(JsonnetLimits.totalSeconds) }
}
