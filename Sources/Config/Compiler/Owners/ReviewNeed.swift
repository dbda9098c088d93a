package import ConfigModel

/// Changes of one commit that count only if one of some accounts has approved their pull request.
///
/// The compiler only states the need, so it stays deterministic. The reconciler compares it with the
/// Git provider's facts.
package struct ReviewNeed: Hashable, Sendable {
  /// A changed key, or the name of a file with changed rules.
  enum Subject: Hashable, Sendable {
    case key(ConfigPath)
    case file(String)
  }

  /// Limit of the accounts that a text names.
  private static let namedOwners: Int = 8

  /// Sorted.
  package let owners: [Account]
  /// The commit that is responsible; nil if it is unknown.
  package let commit: CommitID?
  /// The trailer with which a later pull request can answer for that commit.
  package var approval: Approval?
  /// The place of the first change.
  let span: SourceSpan
  var subjects: [Subject] = []

  /// The changed keys; none for a change of rules.
  package var keys: [ConfigPath] {
    subjects.compactMap { if case .key(let key) = $0 { key } else { nil } }
  }

  private var ownerNames: String {
    owners.prefix(Self.namedOwners).map(\.description).joined(separator: " or ")
      + (owners.count > Self.namedOwners ? " or another owner" : "")
  }

  /// The subjects in a few words, such as "3 keys and access.yaml".
  private var extent: String {
    let count: Int = Set(keys).count
    let files: [String] = subjects.compactMap { if case .file(let name) = $0 { name } else { nil } }
    return ((count == 0 ? [] : ["\(count) key\(count == 1 ? "" : "s")"]) + Set(files).sorted())
      .joined(separator: " and ")
  }

  /// The error for a need that no approval meets.
  package var denial: Diagnostic {
    let changed: String = keys.isEmpty ? extent : shortList(of: keys.map { "'\($0)'" })
    let trailer: String? = approval.map { Approval.line(for: [$0]) }
    return Diagnostic(
      .ownerReview, at: span, key: keys.first,
      "no approval by \(ownerNames) for the change of \(changed)"
        + (commit.map { " in \($0.short)" } ?? ""),
      hint: "revert it"
        + (trailer.map { ", or have an owner approve a pull request with the trailer '\($0)'" }
          ?? ""))
  }

  /// Joins the needs that have the same owners, in the order of their first appearance.
  package static func byOwners(_ needs: [ReviewNeed]) -> [ReviewNeed] {
    joined(needs, by: \.owners)
  }

  /// Joins those that also have the same commit.
  static func byCommit(_ needs: [ReviewNeed]) -> [ReviewNeed] {
    joined(needs) { ReviewNeed(owners: $0.owners, commit: $0.commit, span: SourceSpan(file: "")) }
  }

  private static func joined<Key: Hashable>(_ needs: [ReviewNeed], by key: (ReviewNeed) -> Key)
    -> [ReviewNeed]
  {
    var joined: [ReviewNeed] = []
    var places: [Key: Int] = [:]
    for need in needs {
      if let index: Int = places[key(need)] {
        joined[index].subjects += need.subjects
      } else {
        places[key(need)] = joined.count
        joined.append(need)
      }
    }
    return joined
  }

  /// Returns a phrase such as "a review by @acme/platform: 3 keys, and by @ada: access.yaml".
  package static func summary(of needs: [ReviewNeed]) -> String {
    "a review "
      + byOwners(needs).map { "by \($0.ownerNames): \($0.extent)" }.joined(separator: ", and ")
  }

  /// Returns a note for each group of owners.
  static func notes(about needs: [ReviewNeed]) -> [Diagnostic] {
    byOwners(needs).prefix(CompilerLimits.ownerFindings).map {
      Diagnostic(
        .ownerReview, .note, at: $0.span, key: $0.keys.first, "needs " + summary(of: [$0]))
    }
  }
}

extension Compilation {
  /// Replaces the needed reviews with those that are still open, and refuses the commit if there are errors.
  package mutating func settleReviews(leaving open: [ReviewNeed], errors: [Diagnostic]) {
    diagnostics.removeAll { $0.code == .ownerReview }
    reviewNeeds = open
    add(ReviewNeed.notes(about: open) + errors.prefix(CompilerLimits.ownerFindings))
    if !errors.isEmpty { keySpace = nil }
  }
}
