import Compiler
import RecordModel
import Records

/// The view that a run has of a source in the store. All writes go through it, so that the view stays current.
final class SourceStore {
  /// Attempts at a transaction that verifiably had no effect.
  static let attempts: Int = 5

  let reader: StateReader
  var actual: ActualState
  /// The revisions of the commits and type marks that this run has written.
  var revisions: [Int64] = []
  /// True once this run has applied a commit.
  var hasApplied: Bool = false
  private let inputs: RunInputs
  private let memory: ReconcilerMemory
  /// The reader of the timeline up to the latest revision that the run knows.
  private var known: (revision: Int64, reader: TimelineReader)?

  init(_ inputs: RunInputs, reader: StateReader, actual: ActualState, memory: ReconcilerMemory) {
    self.inputs = inputs
    self.reader = reader
    self.actual = actual
    self.memory = memory
  }

  var target: any ConfigTarget { reader.target }

  // MARK: - Reading

  var history: LiveHistory {
    inputs.options.lacksHistory
      ? actual.liveFiles.map(LiveHistory.init(assuming:)) ?? LiveHistory(timeline)
      : LiveHistory(timeline)
  }

  var timeline: TimelineReader {
    let latest: Int64 = max(actual.headRevision, actual.hold == nil ? 0 : actual.correctionRevision)
    if let known, known.revision == latest { return known.reader }
    keepTimeline()
    var earlier: SourceTimeline? = memory.timeline
    // A restored store may have another history.
    if let top = earlier?.states.first,
      top.revision > latest || top.revision == latest && top.files != actual.liveFiles
    {
      earlier = nil
    }
    let reader = TimelineReader(
      of: actual.source, in: reader.records, through: latest, knowing: earlier,
      latestCorrection: actual.correctionRevision)
    known = (latest, reader)
    return reader
  }

  /// Leaves the states that this run has read to the next one.
  func keepTimeline() {
    if let read: SourceTimeline = known?.reader.timeline, !read.states.isEmpty {
      memory.timeline = read
    }
  }

  /// The error if the live commit was read from another directory than this run reads; otherwise nil.
  var directoryMismatch: ReconcileError? {
    let given: String? = inputs.source.directory
    guard let record: CommitRecord = actual.headRecord, record.directory != given else {
      return nil
    }
    return .otherDirectory(source: actual.source, live: record.directory, given: given)
  }

  /// Compiles the live files; nil if the source lacks them.
  func compileLive() async -> Compilation? {
    await liveTree().map { compileValues($0, cache: inputs.cache) }
  }

  func liveTree() async -> SourceTree? {
    guard let files: LiveFiles = actual.liveFiles else { return nil }
    return try? await inputs.files.tree(of: files)
  }

  /// - Throws: `ReconcileError.fenced` if the head, the suspension or the scope has changed.
  func rereadRejections() async throws {
    let latest: ActualState = try await reader.read(knowing: actual)
    guard latest.headRevision == actual.headRevision,
      latest.suspensionRevision == actual.suspensionRevision,
      latest.scopeChangeRevision == actual.scopeChangeRevision
    else { throw ReconcileError.fenced(source: actual.source) }
    actual.rejections = latest.rejections
    actual.rejectionRevisions = latest.rejectionRevisions
  }

  // MARK: - Writing

  /// Commits some edits on the condition that the head and the suspension are unchanged, and returns the revision.
  ///
  /// - Throws: `ReconcileError.fenced` or `.target`.
  func write(_ edits: StoreTransaction) async throws -> Int64 {
    var transaction: StoreTransaction = edits
    transaction.fences = actual.fences + edits.fences.filter { !actual.fences.contains($0) }
    return try await target.write(transaction, of: actual.source)
  }

  /// Writes a decision and lost rejections, unless an operator or another reconciler has written first.
  func write(_ decision: SuspensionRecord?, restoring rejections: [Watermark.Rejection] = [])
    async throws
  {
    var record: SuspensionRecord? = decision
    record?.cluster = actual.origin.recordedCluster
    var edits = StoreTransaction()
    if let record { try edits.put(record, at: ReservedKeys.suspension(of: actual.source)) }
    for rejection in rejections {
      try edits.put(
        rejection.record, at: ReservedKeys.rejections(of: actual.source) + rejection.commit.text)
    }
    guard !edits.puts.isEmpty else { return }
    let revision: Int64 = try await write(edits)
    if let record {
      actual.suspension = record
      actual.suspensionRevision = revision
    }
    for rejection in rejections {
      actual.rejections[rejection.commit] = rejection.record
      actual.rejectionRevisions[rejection.commit] = revision
    }
  }

  /// Commits the transaction. If the outcome is unknown, the store's head tells it.
  func commit(
    _ transaction: StoreTransaction, of commit: CommitID
  ) async throws -> Int64 {
    var failure = StoreFailure.unavailable("no attempt was made")
    for _ in 0..<Self.attempts {
      do {
        switch try await target.commit(transaction) {
        case .applied(let revision): return revision
        case .fenced:
          // An earlier attempt of this call may have moved the head.
          let head = try await reader.head()
          if let head, head.commit == commit, head.revision > actual.headRevision {
            return head.revision
          }
          throw ReconcileError.fenced(source: actual.source)
        }
      } catch let error as StoreFailure {
        if error.kind == .refused { throw ReconcileError.target(error) }
        failure = error
        guard let head = try? await reader.head() else { continue }
        if head.commit == commit, head.revision > actual.headRevision { return head.revision }
        // The head has not moved. Should this attempt still take effect later, the next one is
        // fenced.
      }
    }
    throw ReconcileError.target(failure)
  }

  /// Records that a commit was refused: once, and again if another commit was applied since.
  func recordRefusal(_ findings: [Diagnostic], of facts: CommitFacts, isUnrelated: Bool)
    async throws
  {
    guard !actual.refusals.contains(facts.commit) else { return }
    let key: String = ReservedKeys.refusals(of: actual.source) + facts.commit.text
    let former: Int64 = try await target.item(key)?.modRevision ?? 0
    guard former <= actual.appliedRevision else {
      actual.refusals.insert(facts.commit)
      return
    }
    // An operator may reject a commit because its files can't be read.
    let tree = try? await inputs.source.tree(of: facts.commit)
    var record = RefusalRecord(facts: facts, diagnostics: findings, in: tree, refusedAt: inputs.now)
    record.isUnrelated = isUnrelated ? true : nil
    // The record outlasts a later `auth enable`, which roles in Git foreshadow.
    let hasRoles: Bool = actual.access != nil || tree?.file(at: Settings.accessFileName) != nil
    if await target.restrictsAccess() || hasRoles || !inputs.scope.only.isAll {
      record.withholdFileContents(live: actual.head, directory: inputs.source.directory)
    }
    // The fence lets only one reconciler write the record.
    var transaction = StoreTransaction(fences: [.init(key, at: former)])
    try transaction.put(record, at: key)
    _ = try await target.send(transaction)
    actual.refusals.insert(facts.commit)
  }

  /// Returns diagnostics for a daemon's logs and events. Those of a source with a filter quote no file, which may
  /// have another environment's values.
  func withholding(_ diagnostics: [Diagnostic], in commit: CommitID) -> [Diagnostic] {
    guard inputs.options.isRepeated, !inputs.scope.only.isAll else { return diagnostics }
    return diagnostics.map { diagnostic in
      RefusalRecord.substitute(
        for: diagnostic.message, code: diagnostic.code.rawValue, in: commit, live: actual.head,
        directory: inputs.source.directory
      ).map { Diagnostic(diagnostic.code, diagnostic.severity, at: diagnostic.span, $0) }
        ?? diagnostic
    }
  }
}
