import Dispatch

extension Array where Element: Sendable {
  /// Number of elements that a thread takes at once.
  private static var stretch: Int { 32 }

  /// Returns the results of `transform` in order, and runs it on all processors at once.
  func inParallel<Result>(_ transform: @Sendable (Element) -> Result) -> [Result] {
    [Result](unsafeUninitializedCapacity: count) { results, made in
      guard let first = results.baseAddress else { return }
      let stretches = (count + Self.stretch - 1) / Self.stretch
      // Safe to share, since each thread writes to elements of its own.
      nonisolated(unsafe) let start = first
      DispatchQueue.concurrentPerform(iterations: stretches) { number in
        let lower = number * Self.stretch
        for index in lower..<Swift.min(lower + Self.stretch, count) {
          (start + index).initialize(to: transform(self[index]))
        }
      }
      made = count
    }
  }
}
