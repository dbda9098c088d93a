/// The record that the store keeps of an applied commit. One transaction writes it together with
/// the commit's keys.
public struct CommitRecord: Hashable, Sendable, Codable {
  public struct Counts: Hashable, Sendable, Codable {
    /// The number of keys that the commit publishes; `puts` and `deletes` count those that it
    /// changed.
    public var keys: Int
    public var puts: Int
    public var deletes: Int

    public init(keys: Int, puts: Int, deletes: Int) {
      self.keys = keys
      self.puts = puts
      self.deletes = deletes
    }
  }

  /// The person who applied a commit during a freeze or without its review, and the reason.
  /// For a revert that passed a freeze, they are its author and `rollbacks: always`.
  public struct Override: Hashable, Sendable, Codable {
    public var by: String
    public var reason: String

    public init(by: String, reason: String) {
      self.by = by
      self.reason = reason
    }
  }

  /// Keys of this revision whose last change comes from a merged, refused or skipped commit.
  public struct Credit: Hashable, Sendable, Codable {
    public var facts: CommitFacts
    public var keys: [String]
    /// The merge commit that brought the change to the branch; nil if there was none.
    package var merge: MergeRecord?

    public init(facts: CommitFacts, keys: [String]) {
      self.facts = facts
      self.keys = keys
    }
  }

  public var facts: CommitFacts
  /// The time at which the store got the commit, in the format of RFC 3339; nil in records of
  /// versions that did not store it.
  public var appliedAt: String?
  /// The folder of the source's keys as of this commit, in the form that `prefix(of:)` returns.
  public var prefix: String
  package var delegated = DelegatedPrefixes()
  /// The signer of the commit; nil if signatures are not required.
  public var signer: String?
  /// The override that let the commit pass a freeze; nil if there was no freeze.
  public var freezeOverride: Override?
  /// The branch that the reconciler followed; nil if it is unknown.
  public var branch: String?
  /// The source's directory in the repository; nil for the root.
  public var directory: String?
  public var counts: Counts
  /// The store revisions that earlier applications of the same commit made, ascending. Only the
  /// newest `earlierLimit` are kept.
  public var earlier: [Int64]?
  /// The maximum number of revisions in `earlier`.
  public static let earlierLimit = 100
  /// The keys that other commits changed; nil if the commit itself made all changes.
  public var credits: [Credit]?
  /// The origin of the other changed keys; nil in records of 1a9946b and earlier releases.
  package var provenance: ProvenanceRecord?
  /// The maximum size of `credits`, in bytes. Keys beyond it have an unknown author.
  public static let creditedBytes = 256 << 10
  /// The first `AccessDifference.recorded` changes of what users may do; nil if there are none.
  public var access: [AccessDifference]?
  /// The keys with secrets that the commit publishes; nil if there are none.
  public var secrets: SecretsRecord?
  /// The places of the changes; nil in records of versions that did not store them.
  public var changes: ChangesRecord?
  /// The summary of the source's earlier commits; nil in records of versions that did not store it.
  public var lineage: LineageRecord?
  /// The way in which the commit came through the rollout gate; nil if it was not staged.
  package var rollout: RolloutOutcome?
  /// The patterns of the prefixes whose later changes are staged; nil if there are none, and in records of 0.13.0.
  package var staged: [String]?
  /// Set if the keys are not those of `facts` alone, or if the source's head has not moved, as for a rollback
  /// that went first. Such a record is called an amendment.
  package var files: LiveFiles?
  /// For a rollback that went first: the latest revision at which the keys were those of the head alone.
  package var baseRevision: Int64?
  /// The revisions that this one rolled back. It is empty if the message claims a revert that the
  /// values don't confirm, and nil without such a claim or in records of 0.11.0 and earlier.
  package var undoes: [Int64]?
  /// True if this commit does not end a restore or a rebuild, because consumers may have had later values.
  package var holdsConsumers: Bool?
  /// The other commits that this revision carries, oldest first; nil if there are none.
  package var includes: [IncludedCommit]?
  /// The last commit of an unfinished replay, up to which every commit gets its own revision.
  package var replayEnd: CommitID?
  /// For the first record after a restore: the time of the resumption. Records since the previous one may be lost.
  package var gapEnd: String?
  /// The ID of the etcd cluster in which the record was written.
  package var cluster: String?
  package var scope: SourceScope = .whole
  /// The prefix in configsync.yaml, if the scope has narrowed `prefix`.
  package var declaredPrefix: String?
  /// The entries of the scope that match no key.
  package var unmatched: [String] = []
  /// The prefixes of keys that the source wrote before its scope changed, and no longer publishes.
  package var released: [String] = []
  /// True for an amendment that only applies the live files with a new scope.
  package var changesScope: Bool?
  /// True if the commit doesn't concern this source, which has a filter. False in records of 0.14.0.
  package var isUnrelated: Bool = false
  /// The last `secrets.repository` that the source was given; nil if it never was.
  package var secretRepository: String?
  package var reach: CommitReach?
  /// The commits that the revision has undone, fully or in part, among those that its messages name.
  package var reverts: [RevertedCommit]?
  /// The rollbacks that the revision has taken back; nil if there are none, and in records of 0.16.0 and earlier.
  package var cancels: [CancelledRollback]?
  /// For the first commit after a force push: the commits of all later revisions are no longer on the branch.
  package var discardsAfter: Int64?
  /// The latest earlier revision that may be a reversal, so that readers can skip those in between; 0 if there is none.
  /// Nil in records of 0.15.0 and earlier.
  package var previousReversal: Int64?
  /// The pull requests of the revision's commits. Nothing is known of a commit that none of them lists.
  package var reviews: [ReviewRecord]?
  /// The override with which the revision was applied without a check of its reviews; nil if there was none.
  package var reviewOverride: Override?

  /// True if the revision has undone, discarded or brought back an earlier commit.
  package var isReversal: Bool {
    undoes?.isEmpty == false || reverts != nil || discardsAfter != nil || cancels != nil
  }

  public init(
    facts: CommitFacts, appliedAt: String? = nil, prefix: String, signer: String? = nil,
    freezeOverride: Override? = nil,
    branch: String? = nil, counts: Counts, earlier: [Int64]? = nil, credits: [Credit]? = nil,
    access: [AccessDifference]? = nil
  ) {
    self.access = access
    self.credits = credits
    self.earlier = earlier
    self.facts = facts
    self.appliedAt = appliedAt
    self.prefix = prefix
    self.signer = signer
    self.freezeOverride = freezeOverride
    self.branch = branch
    self.counts = counts
  }

  /// The folder of the source's keys.
  public var path: ConfigPath { ConfigPath(key: prefix).folder }

  /// The prefix that the source would have without its scope.
  package var declaredPath: ConfigPath { ConfigPath(key: declaredPrefix ?? prefix).folder }

  /// Returns true if a key is the source's to write.
  package func publishes(_ key: ConfigPath) -> Bool {
    key.isInside(path) && !delegated.contains(key) && scope.only.contains(key)
  }

  /// Returns the record of a head with the scope of its latest amendment, which may have changed it.
  package func withScope(of amendment: CommitRecord?) -> CommitRecord {
    guard let amendment else { return self }
    var record: CommitRecord = self
    record.unmatched = amendment.unmatched
    record.released = amendment.released
    record.secretRepository = amendment.secretRepository ?? secretRepository
    if amendment.scope != scope || amendment.changesScope == true {
      record.lineage = lineage(with: amendment)
    }
    guard amendment.scope != scope else { return record }
    record.scope = amendment.scope
    record.prefix = amendment.prefix
    record.declaredPrefix = amendment.declaredPrefix
    record.secrets = amendment.secrets ?? secrets
    return record
  }

  /// Returns the summary with the prefixes and secrets of both scopes, so that history stays visible and redacted.
  private func lineage(with amendment: CommitRecord) -> LineageRecord? {
    guard var merged: LineageRecord = lineage else { return nil }
    let prefixes: [[String]?] = [merged.prefixes, [prefix], amendment.lineage?.prefixes]
    let secrets: [[String]?] = [
      merged.clearSecrets, amendment.changes?.clearSecrets, amendment.lineage?.clearSecrets,
    ]
    merged.prefixes = prefixes.flatMap { $0 ?? [] }
    merged.clearSecrets = secrets.flatMap { $0 ?? [] }
    return merged
  }

  /// Returns the text for a folder of keys in a record: `/` for the root, and an empty text for
  /// keys without a leading slash.
  public static func prefix(of folder: ConfigPath) -> String {
    folder == .root ? "/" : folder.text
  }

  private enum CodingKeys: String, CodingKey {
    case appliedAt, prefix, signer, freezeOverride, branch, counts, earlier, credits, access,
      secrets, changes, lineage, rollout, directory, provenance, delegated, baseRevision, files,
      undoes, includes, replayEnd, gapEnd, cluster, holdsConsumers, sourceDirectory, declaredPrefix,
      unmatched, released, changesScope, staged, unrelated, secretRepository, reach, reverts,
      discardsAfter, previousReversal, reviews, reviewOverride, cancels
  }

  public init(from decoder: any Decoder) throws {
    facts = try CommitFacts(from: decoder)
    let container = try decoder.container(keyedBy: CodingKeys.self)
    appliedAt = try container.decodeIfPresent(String.self, forKey: .appliedAt)
    prefix = try container.decode(String.self, forKey: .prefix)
    delegated = DelegatedPrefixes(try container.decodeIfPresent([String].self, forKey: .delegated))
    signer = try container.decodeIfPresent(String.self, forKey: .signer)
    freezeOverride = try container.decodeIfPresent(Override.self, forKey: .freezeOverride)
    branch = try container.decodeIfPresent(String.self, forKey: .branch)
    scope = try SourceScope(from: decoder)
    directory = try container.decodeIfPresent(
      String.self, forKey: scope == .whole ? .directory : .sourceDirectory)
    declaredPrefix = try container.decodeIfPresent(String.self, forKey: .declaredPrefix)
    unmatched = try container.decodeIfPresent([String].self, forKey: .unmatched) ?? []
    released = try container.decodeIfPresent([String].self, forKey: .released) ?? []
    changesScope = try container.decodeIfPresent(Bool.self, forKey: .changesScope)
    isUnrelated = try container.decodeIfPresent(Bool.self, forKey: .unrelated) ?? false
    secretRepository = try container.decodeIfPresent(String.self, forKey: .secretRepository)
    staged = try container.decodeIfPresent([String].self, forKey: .staged)
    rollout = try container.decodeIfPresent(RolloutOutcome.self, forKey: .rollout)
    provenance = try container.decodeIfPresent(ProvenanceRecord.self, forKey: .provenance)
    counts = try container.decode(Counts.self, forKey: .counts)
    earlier = try container.decodeIfPresent([Int64].self, forKey: .earlier)
    credits = try container.decodeIfPresent([Credit].self, forKey: .credits)
    access = try container.decodeIfPresent([AccessDifference].self, forKey: .access)
    changes = try container.decodeIfPresent(ChangesRecord.self, forKey: .changes)
    secrets = try container.decodeIfPresent(SecretsRecord.self, forKey: .secrets)
    lineage = try container.decodeIfPresent(LineageRecord.self, forKey: .lineage)
    baseRevision = try container.decodeIfPresent(Int64.self, forKey: .baseRevision)
    files = try container.decodeIfPresent(LiveFiles.self, forKey: .files)
    undoes = try container.decodeIfPresent([Int64].self, forKey: .undoes)
    holdsConsumers = try container.decodeIfPresent(Bool.self, forKey: .holdsConsumers)
    includes = try container.decodeIfPresent([IncludedCommit].self, forKey: .includes)
    replayEnd = try container.decodeIfPresent(CommitID.self, forKey: .replayEnd)
    gapEnd = try container.decodeIfPresent(String.self, forKey: .gapEnd)
    cluster = try container.decodeIfPresent(String.self, forKey: .cluster)
    reach = try container.decodeIfPresent(CommitReach.self, forKey: .reach)
    reverts = try container.decodeIfPresent([RevertedCommit].self, forKey: .reverts)
    cancels = try container.decodeIfPresent([CancelledRollback].self, forKey: .cancels)
    discardsAfter = try container.decodeIfPresent(Int64.self, forKey: .discardsAfter)
    previousReversal = try container.decodeIfPresent(Int64.self, forKey: .previousReversal)
    reviews = try container.decodeIfPresent([ReviewRecord].self, forKey: .reviews)
    reviewOverride = try container.decodeIfPresent(Override.self, forKey: .reviewOverride)
  }

  public func encode(to encoder: any Encoder) throws {
    try facts.encode(to: encoder)
    try scope.encode(to: encoder)
    var container = encoder.container(keyedBy: CodingKeys.self)
    try container.encodeIfPresent(appliedAt, forKey: .appliedAt)
    try container.encode(prefix, forKey: .prefix)
    try container.encodeIfPresent(delegated.stored, forKey: .delegated)
    try container.encode(signer, forKey: .signer)
    try container.encodeIfPresent(freezeOverride, forKey: .freezeOverride)
    try container.encodeIfPresent(branch, forKey: .branch)
    try container.encodeIfPresent(
      directory, forKey: scope == .whole ? .directory : .sourceDirectory)
    try container.encodeIfPresent(declaredPrefix, forKey: .declaredPrefix)
    if !unmatched.isEmpty { try container.encode(unmatched, forKey: .unmatched) }
    if !released.isEmpty { try container.encode(released, forKey: .released) }
    try container.encodeIfPresent(changesScope, forKey: .changesScope)
    if isUnrelated { try container.encode(true, forKey: .unrelated) }
    try container.encodeIfPresent(secretRepository, forKey: .secretRepository)
    try container.encodeIfPresent(staged, forKey: .staged)
    try container.encodeIfPresent(rollout, forKey: .rollout)
    try container.encodeIfPresent(provenance, forKey: .provenance)
    try container.encode(counts, forKey: .counts)
    try container.encodeIfPresent(earlier, forKey: .earlier)
    try container.encodeIfPresent(credits, forKey: .credits)
    try container.encodeIfPresent(access, forKey: .access)
    try container.encodeIfPresent(changes, forKey: .changes)
    try container.encodeIfPresent(secrets, forKey: .secrets)
    try container.encodeIfPresent(lineage, forKey: .lineage)
    try container.encodeIfPresent(baseRevision, forKey: .baseRevision)
    try container.encodeIfPresent(files, forKey: .files)
    try container.encodeIfPresent(undoes, forKey: .undoes)
    try container.encodeIfPresent(holdsConsumers, forKey: .holdsConsumers)
    try container.encodeIfPresent(includes, forKey: .includes)
    try container.encodeIfPresent(replayEnd, forKey: .replayEnd)
    try container.encodeIfPresent(gapEnd, forKey: .gapEnd)
    try container.encodeIfPresent(cluster, forKey: .cluster)
    try container.encodeIfPresent(reach, forKey: .reach)
    try container.encodeIfPresent(reverts, forKey: .reverts)
    try container.encodeIfPresent(cancels, forKey: .cancels)
    try container.encodeIfPresent(discardsAfter, forKey: .discardsAfter)
    try container.encodeIfPresent(previousReversal, forKey: .previousReversal)
    try container.encodeIfPresent(reviews, forKey: .reviews)
    try container.encodeIfPresent(reviewOverride, forKey: .reviewOverride)
  }
}

/// The part of a record that is about secrets. It has neither values nor digests of them.
public struct SecretsRecord: Hashable, Sendable, Codable {
  /// The number of keys that have secrets.
  public var keys: Int
  /// The version of each secret of another store that was written, by its reference.
  public var versions: [String: String]

  public init(keys: Int, versions: [String: String]) {
    (self.keys, self.versions) = (keys, versions)
  }
}
