/// The decoded responses of a Git provider by URL, with the tags that make requests conditional.
package actor ResponseCache {
  /// Limit of the responses. Each further one replaces an arbitrary one.
  private static let limit: Int = 2_000

  private var entries: [String: (tag: String, value: any Sendable)] = [:]

  package init() {}

  func response<Value: Sendable>(for url: String, as type: Value.Type) -> (
    tag: String, value: Value
  )? {
    guard let entry = entries[url], let value = entry.value as? Value else { return nil }
    return (entry.tag, value)
  }

  func store(_ value: some Sendable, tag: String, for url: String) {
    if entries[url] == nil, entries.count >= Self.limit, let other = entries.keys.randomElement() {
      entries[other] = nil
    }
    entries[url] = (tag, value)
  }
}
