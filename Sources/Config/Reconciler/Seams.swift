public import RecordModel
public import Records
// The protocols below are written in StoreModel's types, so every user of this module needs them.
@_exported public import StoreModel

/// A source of configuration: a branch with a history of commits.
public protocol ConfigSource: Sendable {
  /// The name of the followed branch; nil if unknown, as for a single commit.
  var branch: String? { get }
  /// The source's directory in the repository; nil for the root, which is the default. The history leaves
  /// out commits that change only other directories.
  var directory: String? { get }
  /// True if the followed branch is known to be the remote's default branch.
  var followsDefaultBranch: Bool { get }
  /// The same source, which fails instead of fetching older commits. The default is the source itself.
  var withoutFetching: any ConfigSource { get }
  /// Fetches new commits. If that fails, the commits fetched before remain available.
  func refresh() async throws
  /// Closes open files until the next read. The default does nothing.
  func closeFiles()
  /// Returns the newest commit of the followed branch, as last fetched.
  func tip() async throws -> CommitID
  func facts(of commit: CommitID) async throws -> CommitFacts
  func tree(of commit: CommitID) async throws -> SourceTree
  /// Returns `tip` and its first parents, newest first: at most `limit`, and none from `end` on.
  func firstParents(from tip: CommitID, until end: CommitID?, limit: Int) async throws -> [CommitID]
  /// Returns true if the commit is available without a fetch.
  func hasFetched(_ commit: CommitID) async throws -> Bool
  /// Returns true if the source has the commit, on any branch.
  ///
  /// - Throws: an error if that can't be found out now.
  func holds(_ commit: CommitID) async throws -> Bool
  func isAncestor(_ ancestor: CommitID, of commit: CommitID) async throws -> Bool
  /// Returns the commits reachable from `tip` but not from `end`, merged ones included, oldest
  /// first.
  func commits(reachableFrom tip: CommitID, butNotFrom end: CommitID?) async throws -> [CommitID]
  /// Returns the verdict on the commit's signature, by the keys that are trusted now.
  func signature(of commit: CommitID) async throws -> SignatureVerdict
  /// Returns the commit that a revision names, such as a branch, a tag or an id.
  func resolve(_ revision: String) async throws -> CommitID
  /// Returns true if a merge commit has exactly the files that Git gives it without help.
  func isCleanMerge(_ facts: CommitFacts) async throws -> Bool
  /// See `CommitReach.directories`. Without a base, the first parent counts. The default is nil.
  func sourceDirectories(changedBy commit: CommitID, since base: CommitID?) async throws
    -> [String]?
  /// For a source in a directory, returns the branch's latest commits, newest first. Each has the source's own last
  /// commit up to it. The default is none.
  func recentCommits(limit: Int) async throws -> [(commit: CommitID, nearest: CommitID)]
  /// Runs `body` with a source that has all history available, and that shares no locks with this one.
  func withWholeHistory(_ body: @Sendable (any ConfigSource) async throws -> Void) async throws
}

/// A store that receives configuration: any that speaks the etcd API.
public protocol ConfigTarget: RecordStore {
  /// Returns every key under a prefix, all as of one revision.
  func items(under prefix: [UInt8]) async throws -> [StoredItem]
  func item(_ key: [UInt8]) async throws -> StoredItem?
  /// Returns the keys under a prefix without the reserved ones. The default reads those too.
  func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem]
  func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome
  /// Grants a lease for `StoreTransaction.leasedPuts`, and returns its id. The default refuses.
  func grantLease(seconds: Int64) async throws -> Int64
  /// Restarts the time of a lease; returns false if it has expired. The default refuses.
  func renewLease(_ id: Int64) async throws -> Bool
  /// Returns the users and roles; nil if the revision of the permissions is still `revision`.
  func access(unlessAt revision: UInt64?) async throws -> StoredAccess?
  /// Returns at least the permissions of `roles` and the roles of `users`, for those that exist. The default
  /// reads all users and roles.
  func access(ofRoles roles: [String], users: [ExactText]) async throws -> StoredAccess
  /// Returns true unless every client is known to have access to every key. The default is false.
  func restrictsAccess() async -> Bool
  /// Returns the facts that show a restore. The default knows of none.
  func origin() async throws -> StoreOrigin
  /// Reports the revision and the keys of each change under a prefix, until the watch fails or is
  /// cancelled.
  ///
  /// If changes may have been missed, `changed` gets revision 0 and no keys.
  func watch(
    under prefix: String,
    _ changed: @escaping @Sendable (_ revision: Int64, _ keys: [[UInt8]]) -> Void
  ) async throws
}

extension ConfigTarget {
  public func access(ofRoles roles: [String], users: [ExactText]) async throws -> StoredAccess {
    try await access(unlessAt: nil) ?? StoredAccess()
  }

  public func restrictsAccess() async -> Bool { false }

  public func author(of key: [UInt8], at revision: Int64) async throws -> String? { nil }

  public func grantLease(seconds: Int64) async throws -> Int64 {
    throw StoreFailure.refused("the store has no leases", cause: .unsupported)
  }

  public func renewLease(_ id: Int64) async throws -> Bool {
    throw StoreFailure.refused("the store has no leases", cause: .unsupported)
  }

  public func origin() async throws -> StoreOrigin { StoreOrigin() }
}

extension ConfigSource {
  public var followsDefaultBranch: Bool { false }

  public var directory: String? { nil }

  public var withoutFetching: any ConfigSource { self }

  public func closeFiles() {}

  public func sourceDirectories(changedBy commit: CommitID, since base: CommitID?) async throws
    -> [String]?
  { nil }

  public func recentCommits(limit: Int) async throws -> [(commit: CommitID, nearest: CommitID)] {
    []
  }

  public func isCleanMerge(_ facts: CommitFacts) async throws -> Bool { false }

  public func withWholeHistory(_ body: @Sendable (any ConfigSource) async throws -> Void)
    async throws
  { try await body(self) }

  public func hasFetched(_ commit: CommitID) async throws -> Bool { try await holds(commit) }

  /// Returns the commits to judge if the store holds `head`: `tip` and its first parents that contain
  /// `head`, oldest first. Returns nil if `tip` does not contain it.
  func commits(after head: CommitID, to tip: CommitID) async throws -> [CommitID]? {
    if head == tip { return [] }
    let all = try await firstParents(from: tip, until: head)
    if let last = all.last, try await facts(of: last).parents.first == head {
      return all.reversed()
    }
    guard try await isAncestor(head, of: tip) else { return nil }
    // `head` came in by a merge. Only its descendants contain all of its changes.
    var descendants: [CommitID] = []
    for commit in all {
      guard try await isAncestor(head, of: commit) else { break }
      descendants.append(commit)
    }
    return descendants.reversed()
  }

  func firstParents(from tip: CommitID, until end: CommitID?) async throws -> [CommitID] {
    try await firstParents(from: tip, until: end, limit: .max)
  }
}
