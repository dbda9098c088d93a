/// An operator's change of a source's scope. It stays until the record of a new head has that scope.
package struct ScopeChangeRecord: Hashable, Sendable, Codable {
  package let scope: SourceScope
  /// The operator and the reason are in the decision trail. This is the time, in the format of RFC 3339.
  package let since: String

  package init(to scope: SourceScope, since: String) {
    self.scope = scope
    self.since = since
  }

  /// Returns the key of a source's record. It has the form of a rejection of Git's null commit, because
  /// stored records do.
  package static func key(of source: String) -> String {
    ReservedKeys.rejections(of: source) + item
  }

  static let item: String = .init(repeating: "0", count: 40)
}
