/// The prefixes of the store's sources, as `OriginResponse` describes them.
package struct SourcePrefixes: Sendable {
  let lagging: [String]
  let current: [String]
  let stale: [String]

  package init(lagging: [String] = [], current: [String] = [], stale: [String] = []) {
    self.lagging = lagging
    self.current = current
    self.stale = stale
  }
}
