extension AsyncStream where Element: Equatable & Sendable {
  /// Runs `body` for the latest value, and cancels it when the value changes.
  func forLatest(_ body: @escaping @Sendable (Element) async -> Void) async {
    var iterator: Iterator = makeAsyncIterator()
    var next: Element? = await iterator.next()
    while let value: Element = next {
      next = await withTaskGroup(of: Void.self) { group in
        group.addTask { await body(value) }
        defer { group.cancelAll() }
        var next: Element? = await iterator.next()
        while next == value { next = await iterator.next() }
        return next
      }
    }
  }
}
