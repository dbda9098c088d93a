import RecordModel
import Records

/// The state of a mirror, which an earlier process may have left.
enum MirrorState: Sendable {
  /// The loop has not tried to fetch yet. A single run fetches before it starts.
  case untried
  /// Every fetch has failed, the last with this error.
  case unverified(fetchError: String)
  /// A fetch has succeeded, or the mirror had the store's live commit.
  case verified

  mutating func noteFailedFetch(_ error: any Error) {
    if case .verified = self { return }
    self = .unverified(fetchError: "\(error)")
  }
}

/// The reason why a source doesn't get its first commit from the mirror.
struct UnverifiedMirror: Error, CustomStringConvertible {
  let fetchError: String

  var description: String {
    "the first sync waits for a fetch, since the mirror may be outdated: \(fetchError)"
  }
}

/// The live commit is not on the mirror's branch, and only a fetch could tell why.
struct UnfetchedHead: Error, CustomStringConvertible {
  let head: CommitID
  let fetchError: String

  var description: String {
    "the live commit \(head.short) is not on the branch as last fetched, so the source waits for a fetch: \(fetchError)"
  }
}

extension SourceReconciler {
  /// Compares a mirror that this process could not update with the store. The branch may have been replaced since the
  /// mirror was filled, and only a live commit would show that.
  ///
  /// - Throws: `UnverifiedMirror` if the source has no live commit.
  func verifyMirror(forSource name: String) async throws {
    guard case .unverified(let fetchError) = memory.mirror else { return }
    guard let head: CommitID = try await RecordReader(target).head(of: name)?.commit else {
      throw UnverifiedMirror(fetchError: fetchError)
    }
    if try await source.hasFetched(head) { memory.mirror = .verified }
  }
}
