/// The limits of `exec`, `render`, `flags` and `wait`.
package enum SidecarLimits {
  /// Size of one variable with its name, which is Linux's limit, and of all together. More is rejected before the
  /// running program is stopped.
  static let variableBytes = (128 << 10) - 1
  static let environmentBytes = 1 << 20
  /// Size of a check's output after which it is killed, and of the end of it that goes into a rejection.
  static let outputBytes = 16 << 20
  static let quotedBytes = 600
  /// Number of warnings about flags that are logged for one revision. Further ones are dropped.
  static let flagWarnings: Int = 20
  /// Size of a request for flags. A larger one is refused.
  static let flagRequestBytes = 16 << 10
  /// Pause between two looks of `wait` at the consumers, and of `render` at the size of a check's output.
  package static let lookPause = Duration.milliseconds(250)
}
