public import RecordModel

/// The records and keys that the store holds of one source: as they were read, with what was
/// applied since.
public struct ActualState: Sendable {
  public var source: String
  /// The commit that the store holds, and the revision of its head record; nil and 0 before the
  /// first.
  public var head: CommitID?
  public var headRevision: Int64 = 0
  /// The record of `head`; nil if there is none.
  var headRecord: CommitRecord? {
    didSet {
      delegated = headRecord?.delegated ?? DelegatedPrefixes()
      scope = headRecord?.scope ?? .whole
    }
  }
  private var scope: SourceScope = .whole
  /// The revision at which the head moved to its commit. An amendment writes the head again.
  var appliedRevision: Int64 = 0
  /// See `CommitRecord.files`.
  var amendment: CommitRecord?
  private(set) var delegated = DelegatedPrefixes()
  /// The operator's latest change of the scope, and its revision; nil and 0 once the head's record has that scope.
  var scopeChange: ScopeChangeRecord?
  var scopeChangeRevision: Int64 = 0
  /// The revision of the latest correction; 0 if there was none.
  var correctionRevision: Int64 = 0
  var origin = StoreOrigin()
  var ownership: Ownership = Ownership()
  /// Commits that were refused since the head was applied, as far as known.
  var refusals: Set<CommitID> = []
  /// The progress record, and its revision, which is 0 if there is none; nil until it is read.
  var progress: (record: SourceProgress, revision: Int64)?
  /// Commits that an operator has rejected.
  public var rejections: [CommitID: RejectionRecord] = [:]
  var rejectionRevisions: [CommitID: Int64] = [:]
  /// The last suspension or resumption, and its revision; nil and 0 if there was none.
  public var suspension: SuspensionRecord?
  public var suspensionRevision: Int64 = 0
  var appliedAccess: AppliedAccess = AppliedAccess()
  /// The access.yaml that was applied last; nil if there was none.
  var access: AccessPolicy? { appliedAccess.policy }
  /// The revision of the store's permissions at which its roles were last compared with `access`; nil if
  /// they never were.
  var soundAccess: UInt64?
  /// The prefixes whose keys are in `items`.
  var prefixes: Set<ConfigPath> = []
  /// All keys under the source's prefixes, those of other clients included.
  public var items: [ConfigPath: StoredItem] = [:]
  /// The keys of `items` that the store could not decrypt when they were read.
  var locked: Set<ConfigPath> = []
  var marks: StoredMarks = StoredMarks()

  /// A commit's keys, if the source's keys in the store are known to match them; nil otherwise.
  var published: KeySpace?

  public init(source: String) { self.source = source }

  /// The hold of an emergency restore, while the keys are not those of `head`.
  var hold: EmergencyHold? { suspension?.hold(since: baseRevision) }

  /// The latest revision at which the keys were those of `head` alone.
  var baseRevision: Int64 { amendment?.baseRevision ?? headRevision }

  var mode: SourceMode {
    SourceMode(decision: suspension, revision: suspensionRevision, baseRevision: baseRevision)
  }

  /// The files that the live keys come from; nil before the first commit.
  var liveFiles: LiveFiles? {
    head.map { LiveFiles(head: $0, revision: headRevision, amendment: amendment, hold: hold) }
  }

  /// Returns true if a revision with these files, as `CommitRecord.files` names them, leaves the head where it is.
  func keepsHead(at files: LiveFiles?) -> Bool { files != nil && files?.commit == head }

  /// True if another client has created one of the keys, or written one since the source last did.
  var hasForeignWrites: Bool {
    let latest: Int64 = max(headRevision, correctionRevision)
    return !ownership.foreign.isEmpty || items.values.contains { $0.modRevision > latest }
  }

  /// Drops the keys, since other clients may have changed them.
  mutating func forgetItems() {
    ownership.forgetKeys(items.values)
    items = [:]
    locked = []
    marks = StoredMarks()
    prefixes = []
    published = nil
  }

  /// Returns true if a commit of this source created the key or wrote it last. Other keys are never
  /// deleted.
  ///
  /// - Precondition: the item is one of `items`.
  public func isOwned(_ item: StoredItem) -> Bool {
    !ownership.foreign.contains(item.key) && !delegated.contains(key: item.key)
      && (scopeChange?.scope ?? scope).only.contains(key: item.key)
  }

  /// Returns true if the source owns a key, and the key has this value.
  func owns(_ path: ConfigPath, with value: [UInt8]) -> Bool {
    items[path].map { $0.holds(value) && isOwned($0) } ?? false
  }
}

extension ActualState {
  mutating func take(_ puts: [Plan.Put], revision: Int64) {
    for put in puts {
      let key = Array(put.path.text.utf8)
      items[put.path] = StoredItem(
        key: key, value: put.value,
        createRevision: items[put.path]?.createRevision ?? revision, modRevision: revision,
        put.secret.map { .encrypted($0) } ?? .plain)
      ownership.foreign.remove(key)
    }
  }

  /// Updates the state to the store's content after the plan was applied.
  mutating func take(_ plan: Plan, recordedAs record: CommitRecord, revision: Int64) {
    take(plan.puts, revision: revision)
    for path in plan.deletes {
      items[path] = nil
      ownership.foreign.remove(Array(path.text.utf8))
    }
    ownership.add(commitAt: revision, keeping: items.values)
    headRevision = revision
    amendment = record.files == nil ? nil : record
    if record.scope.ignoresAccess { appliedAccess = AppliedAccess() }
    guard !keepsHead(at: record.files) else {
      headRecord = headRecord?.withScope(of: record)
      return
    }
    scopeChange = nil
    scopeChangeRevision = 0
    refusals = []
    head = plan.commit
    headRecord = record
    appliedRevision = revision
  }
}
