/// A commit that has gone live in the revision of another one.
package struct IncludedCommit: Hashable, Sendable {
  /// The fate of a commit that could not have had a revision of its own, because it was merged or refused.
  package enum Fate: String, Sendable, Codable {
    /// The revision has its whole change.
    case kept
    /// A later commit has reverted or changed some of it.
    case replaced
  }

  /// The most commits in a record. Older ones are left out.
  package static let limit: Int = 500
  /// The most bytes of keys in a record. Older commits get no list.
  package static let keyBytes: Int = 128 << 10

  /// The commit, without its body.
  package var facts: CommitFacts
  /// Nil for a valid commit of the followed branch.
  package var fate: Fate?
  /// The changed keys in which the revision has an edit of this commit; nil if they are unknown.
  package var keys: [String]?
  /// The keys in which a value of this commit was live neither before nor after the revision; nil if that is unknown.
  package var skipped: KeyPatterns?
  package var reach: CommitReach?

  package init(_ facts: CommitFacts, fate: Fate?, keys: [String]?) {
    self.facts = facts
    self.facts.body = nil
    self.fate = fate
    self.keys = keys
  }
}

extension IncludedCommit: Codable {
  private enum CodingKeys: String, CodingKey { case fate, keys, skipped, reach }

  package init(from decoder: any Decoder) throws {
    facts = try CommitFacts(from: decoder)
    let container = try decoder.container(keyedBy: CodingKeys.self)
    fate = try container.decodeIfPresent(Fate.self, forKey: .fate)
    keys = try container.decodeIfPresent([String].self, forKey: .keys)
    skipped = try container.decodeIfPresent(KeyPatterns.self, forKey: .skipped)
    reach = try container.decodeIfPresent(CommitReach.self, forKey: .reach)
  }

  package func encode(to encoder: any Encoder) throws {
    try facts.encode(to: encoder)
    var container = encoder.container(keyedBy: CodingKeys.self)
    try container.encodeIfPresent(fate, forKey: .fate)
    try container.encodeIfPresent(keys, forKey: .keys)
    try container.encodeIfPresent(skipped, forKey: .skipped)
    try container.encodeIfPresent(reach, forKey: .reach)
  }
}

extension CommitRecord {
  /// The earlier valid commits of the followed branch that share this revision, oldest first.
  package var validCommits: [CommitFacts] {
    (includes ?? []).filter { $0.fate == nil }.map(\.facts)
  }

  /// Returns the included commit whose ID begins with `prefix`.
  package func included(_ prefix: String) -> IncludedCommit? {
    includes?.first { $0.facts.commit.text.hasPrefix(prefix) }
  }
}
