import Dispatch

extension Array where Element: Sendable {
  /// Returns the results of `transform` in order, and runs it on all processors at once.
  ///
  /// - Parameters:
  ///   - stretch: the most elements that a thread takes at a time. A short array is cut finer, so
  ///     that it is shared among threads too.
  ///   - sideJob: independent work that one of the threads does before it takes elements.
  func inParallel<Result>(
    stretch: Int = 32, alongside sideJob: (@Sendable () -> Void)? = nil,
    _ transform: @Sendable (Element) -> Result
  ) -> [Result] {
    [Result](unsafeUninitializedCapacity: count) { results, made in
      guard let first = results.baseAddress else { return }
      let stretch: Int = Swift.min(stretch, count / 32 + 1)
      let stretches = (count + stretch - 1) / stretch
      // Safe to share, since each thread writes to elements of its own.
      nonisolated(unsafe) let start = first
      let sideJobs: Int = sideJob == nil ? 0 : 1
      DispatchQueue.concurrentPerform(iterations: sideJobs + stretches) { number in
        if let sideJob, number == 0 { return sideJob() }
        let lower = (number - sideJobs) * stretch
        for index in lower..<Swift.min(lower + stretch, count) {
          (start + index).initialize(to: transform(self[index]))
        }
      }
      made = count
    }
  }
}
