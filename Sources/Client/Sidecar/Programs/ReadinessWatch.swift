/// The readiness checks of a program that has accepted a candidate, and must stay ready with it.
struct ReadinessWatch: Sendable {
  /// Pause between two checks.
  static let interval: Duration = .seconds(1)
  /// Failures among the last `window` checks that reject the candidate.
  private static let failureLimit: Int = 3
  private static let window: Int = 10

  /// Distinguishes the program's starts, so that a late result is dropped.
  let serial: Int
  let variables: ProgramVariables
  private var results: [Bool] = []

  init(serial: Int, variables: ProgramVariables) {
    self.serial = serial
    self.variables = variables
  }

  var hasFailed: Bool { results.count { !$0 } >= Self.failureLimit }

  /// Notes a check. One that hung for as long as several would have taken counts as that many.
  mutating func note(isReady: Bool, after duration: Duration) {
    let weight: Int = isReady ? 1 : min(Self.window, max(1, Int(duration / Self.interval)))
    if !hasFailed {
      results = (results + Array(repeating: isReady, count: weight)).suffix(Self.window)
    }
  }
}
