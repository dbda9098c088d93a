public import ConfigModel

/// A commit that was applied, as recorded in the store.
public struct AppliedCommit: Sendable {
  public var source: String
  public var revision: Int64
  /// Revision of the first application; differs from `revision` if the commit was applied again.
  public var firstRevision: Int64
  public var record: CommitRecord
  /// Facts of refused commits whose changes were applied with this one, by changed key.
  private let credits: [String: CommitFacts]

  init(source: String, revision: Int64, firstRevision: Int64, record: CommitRecord) {
    self.source = source
    self.revision = revision
    self.firstRevision = firstRevision
    self.record = record
    let credits = (record.credits ?? []).flatMap { credit in credit.keys.map { ($0, credit.facts) }
    }
    self.credits = Dictionary(credits) { first, _ in first }
  }

  /// Returns this commit with the facts of the commit that changed `key`. They differ if a refused
  /// commit changed the key and this commit brought the change into the store.
  public func credited(for key: [UInt8]) -> AppliedCommit {
    guard !credits.isEmpty, let facts = credits[String(decoding: key, as: UTF8.self)] else {
      return self
    }
    var credited = self
    credited.record.facts = facts
    return credited
  }
}

/// A commit that the reconciler refused, as recorded in the store.
public struct RefusedCommit: Sendable {
  public var source: String
  public var revision: Int64
  public var record: RefusalRecord
}
