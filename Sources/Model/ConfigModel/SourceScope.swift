/// The part of a repository that a source applies. It is a setting of the reconciler, so no commit can change it.
package struct SourceScope: Hashable, Sendable {
  package static let whole: SourceScope = .init()

  package var only: KeyFilter
  /// True if the source leaves access.yaml to another one.
  package var ignoresAccess: Bool

  package init(only: KeyFilter = .all, ignoresAccess: Bool = false) {
    self.only = only
    self.ignoresAccess = ignoresAccess
  }

  /// The flags that give this scope, quoted for a shell.
  package var flags: String {
    let entries: [String] = (only.stored ?? ["/"]).map { entry in
      let isPlain: Bool = entry.allSatisfy { $0.isLetter || $0.isNumber || "/-_.".contains($0) }
      return "--only " + (isPlain ? entry : "\"\(oneLine(entry))\"")
    }
    return (entries + (ignoresAccess ? ["--access ignore"] : [])).joined(separator: " ")
  }
}

/// The fields are left out if they have their defaults, so that other records can have them beside their own.
extension SourceScope: Codable {
  private enum CodingKeys: CodingKey { case only, ignoresAccess }

  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    only = KeyFilter(stored: try container.decodeIfPresent([String].self, forKey: .only))
    ignoresAccess = try container.decodeIfPresent(Bool.self, forKey: .ignoresAccess) ?? false
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: CodingKeys.self)
    try container.encodeIfPresent(only.stored, forKey: .only)
    if ignoresAccess { try container.encode(true, forKey: .ignoresAccess) }
  }
}
