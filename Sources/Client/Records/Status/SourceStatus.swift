package import ConfigModel

/// The status of a source, derived from its records.
package struct SourceStatus: Sendable {
  /// The last applied commit.
  package struct Head: Hashable, Sendable {
    package var commit: CommitID
    package var revision: Int64
  }

  package let name: String
  package private(set) var head: Head?
  /// The record of the head commit; nil if it is missing or corrupt.
  package private(set) var headRecord: CommitRecord?
  /// The reason why the source is not running normally; nil if it is.
  package private(set) var state: StateRecord?
  /// The reconciler that holds the source's lease.
  package private(set) var reconciler: String?
  /// Commits that were refused after the head was applied and that no operator has rejected, latest first.
  package private(set) var openRefusals: [RefusedCommit] = []

  /// Derives the status. Records that don't affect it may be included or omitted.
  ///
  /// - Returns: nil if the source has no applied commit, refusal or state.
  package init?(name: String, records: [SourceRecord]) {
    self.name = name
    var suspension: SuspensionRecord?
    var rejected: Set<CommitID> = []
    for record in records {
      switch record.content {
      case .head(let commit): head = Head(commit: commit, revision: record.revision)
      case .lease(let holder): reconciler = holder
      case .state(let found): state = found.kind == .running ? nil : found
      case .suspension(let found): suspension = found
      case .rejection(let commit, _): rejected.insert(commit)
      case .access, .commit, .correction, .refusal, .ring: break
      }
    }
    // A suspension takes effect immediately, but the state record only changes when a reconciler runs.
    if let suspension, suspension.isSuspended {
      let message: String = "by \(suspension.by): \(suspension.reason)"
      state = StateRecord(.suspended, message, since: suspension.time)
    } else if suspension != nil, state?.kind == .suspended {
      state = nil
    }
    let refusals: [RefusedCommit] = records.compactMap(RefusedCommit.init)
    guard head != nil || state != nil || !refusals.isEmpty else { return nil }
    let headRevision: Int64 = head?.revision ?? 0
    openRefusals = refusals.filter {
      $0.revision > headRevision && !rejected.contains($0.record.facts.commit)
    }.sorted { $0.revision > $1.revision }
    for case .commit(let record) in records.lazy.map(\.content)
    where record.facts.commit == head?.commit {
      headRecord = record
    }
  }

  /// True if the latest commit was refused, or if the source is not running normally.
  package var needsAttention: Bool { state != nil || !openRefusals.isEmpty }
}
