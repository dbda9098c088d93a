import OrderedCollections
import RecordModel
import Synchronization

@testable import Reconciler

/// Returns a clock for tests: its time stands still, and each time zone is UTC.
func fixedClock(at seconds: Int64 = 0) -> ReconcilerClock {
  ReconcilerClock(now: { seconds }, offset: { _, _ in 0 })
}

/// Waits until the task is cancelled.
func forever() async throws {
  while true { try await Task.sleep(for: .seconds(86_400)) }
}

func reconciler(
  _ source: ScriptedSource, _ target: ModelTarget, at seconds: Int64 = 0
) -> SourceReconciler {
  SourceReconciler(source: source, target: target, clock: fixedClock(at: seconds))
}

/// A history of commits in memory.
struct ScriptedSource: ConfigSource {
  struct Commit {
    var parents: [CommitID]
    var files: [String: String]
    var subject: String
    var author = "a@b"
    var signature = SignatureVerdict.missing
    var body: String?
    var time: Int64 = 0
    var trailers: [CommitFacts.Trailer] = []
  }
  /// First digits of all commit ids. Sources with different salts have no commit in common.
  var salt = "0"
  var branch: String? = "main"
  var commits: OrderedDictionary<CommitID, Commit> = [:]
  var head: CommitID?

  mutating func commit(
    _ files: [String: String], parents: [CommitID]? = nil, _ subject: String = "s",
    by author: String = "a@b", signature: SignatureVerdict = .missing
  ) -> CommitID {
    let digits = String(commits.count + 1, radix: 16)
    let id = CommitID(String(repeating: salt, count: 40 - digits.count) + digits)!
    commits[id] = Commit(
      parents: parents ?? (head.map { [$0] } ?? []), files: files, subject: subject,
      author: author, signature: signature)
    head = id
    return id
  }

  func refresh() {}
  func tip() throws -> CommitID { head! }
  func resolve(_ revision: String) throws -> CommitID { CommitID(revision)! }
  func facts(of id: CommitID) throws -> CommitFacts {
    guard commits[id] != nil else { throw ReconcileError.unknownCommit(id.text) }
    let person = CommitFacts.Person(
      name: "Ada", email: commits[id]!.author, secondsSince1970: commits[id]!.time, offsetMinutes: 0
    )
    var facts = CommitFacts(
      commit: id, parents: commits[id]!.parents, tree: "t", author: person, committer: person,
      subject: commits[id]!.subject, body: commits[id]!.body, trailers: commits[id]!.trailers)
    facts.trailers += facts.consentsInTitle
    return facts
  }
  func tree(of id: CommitID) throws -> SourceTree {
    guard let commit: Commit = commits[id] else { throw ReconcileError.unknownCommit(id.text) }
    return SourceTree(contents: commit.files.mapValues { Array($0.utf8) })
  }
  func holds(_ id: CommitID) -> Bool { commits[id] != nil }
  func firstParents(from tip: CommitID, until end: CommitID?, limit: Int) throws -> [CommitID] {
    var found: [CommitID] = []
    var next: CommitID? = tip
    while let id = next, id != end, found.count < limit {
      found.append(id)
      next = commits[id]!.parents.first
    }
    return found
  }
  func isAncestor(_ ancestor: CommitID, of commit: CommitID) throws -> Bool {
    if ancestor == commit { return true }
    return try commits[commit]?.parents.contains { try isAncestor(ancestor, of: $0) } ?? false
  }
  func commits(reachableFrom tip: CommitID, butNotFrom end: CommitID?) throws -> [CommitID] {
    // The table has parents before their children.
    try commits.keys.filter { id in
      guard try isAncestor(id, of: tip) else { return false }
      return try end.map { try !isAncestor(id, of: $0) } ?? true
    }
  }
  func signature(of commit: CommitID) -> SignatureVerdict { commits[commit]!.signature }
}

/// A store in memory that can lose requests and answers.
final class ModelTarget: ConfigTarget {
  enum Fault {
    case loseBefore, loseAfter
    /// The keys are written, and users and roles are not changed, as by an etcd that went away.
    case loseAccess
  }
  struct State {
    var items: [[UInt8]: StoredItem] = [:]
    var revision: Int64 = 1
    var faults: [Fault] = []
    var transactions: [StoreTransaction] = []
    var access = StoredAccess()
    /// True if the reconciler's user may not see users and roles.
    var hidesAccess = false
    var restrictsAccess: Bool = false
    /// A head that another reconciler writes right after the next look at users and roles.
    var rivalHead: CommitID?
    /// Changes that another client makes right after the next look at users and roles.
    var rivals: [AccessChange] = []
    var restoredRevision: Int64?
    var etcdCluster: UInt64?
    /// The reconciler's permission on type marks; nil for none.
    var markRight: AccessPolicy.Right? = .readwrite
    /// The store's `--max-txn-ops`.
    var maximumOperations: Int = .max
    /// The leases that have not expired.
    var leases: Set<Int64> = []
    var lastLease: Int64 = 0
    var watchers: [(prefix: [UInt8], told: @Sendable (Int64, [[UInt8]]) -> Void)] = []
  }
  let state = Mutex(State())

  func restrictsAccess() -> Bool { state.withLock(\.restrictsAccess) }

  func items(under prefix: [UInt8]) throws -> [StoredItem] {
    if prefix.starts(with: TypeMark.prefix.utf8), state.withLock(\.markRight) == nil {
      throw StoreFailure.refused("permission denied", cause: .permissionDenied)
    }
    return state.withLock { $0.items.values.filter { $0.key.starts(with: prefix) } }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }
  func item(_ key: [UInt8]) throws -> StoredItem? { state.withLock { $0.items[key] } }
  func origin() -> StoreOrigin {
    state.withLock { state in
      var origin = StoreOrigin(restoredRevision: state.restoredRevision)
      origin.etcdCluster = state.etcdCluster
      return origin
    }
  }
  func access(unlessAt revision: UInt64?) throws -> StoredAccess? {
    try state.withLock { state in
      if state.hidesAccess { throw StoreFailure.refused("permission denied", cause: .rootRequired) }
      let found = state.access.revision == revision ? nil : state.access
      for change in state.rivals { state.access.apply(change) }
      state.rivals = []
      if let head = state.rivalHead {
        state.revision += 1
        let key = Array(ReservedKeys.head(of: "default").utf8)
        state.items[key] = StoredItem(
          key: key, value: Array(head.text.utf8), createRevision: state.revision,
          modRevision: state.revision)
        state.rivalHead = nil
      }
      return found
    }
  }

  func watch(
    under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void
  ) async throws {
    state.withLock { $0.watchers.append((Array(prefix.utf8), changed)) }
    try await forever()
  }

  func grantLease(seconds: Int64) -> Int64 {
    state.withLock { state in
      state.lastLease += 1
      state.leases.insert(state.lastLease)
      return state.lastLease
    }
  }

  func renewLease(_ id: Int64) -> Bool { state.withLock { $0.leases.contains(id) } }

  /// Ends a lease, and deletes its keys.
  func expireLease(_ id: Int64) {
    state.withLock { state in
      state.revision += 1
      state.leases.remove(id)
      state.items = state.items.filter { $0.value.lease != id }
    }
  }

  /// Refuses a transaction for its size and then for its permissions, as etcd does.
  private func check(_ transaction: StoreTransaction) throws {
    let keys: [[UInt8]] =
      transaction.puts.map(\.key) + transaction.deletes + transaction.leasedPuts.map(\.key)
    guard transaction.leasedPuts.allSatisfy({ renewLease($0.lease) }) else {
      throw StoreFailure.refused("requested lease not found", cause: .leaseNotFound)
    }
    guard keys.count <= state.withLock(\.maximumOperations) else {
      throw StoreFailure.refused("too many operations", cause: .tooManyOperations)
    }
    if keys.contains(where: { $0.starts(with: TypeMark.prefix.utf8) }),
      state.withLock(\.markRight) != .readwrite
    {
      throw StoreFailure.refused("permission denied", cause: .permissionDenied)
    }
  }

  func commit(_ transaction: StoreTransaction) throws -> CommitOutcome {
    try check(transaction)
    let (outcome, fault) = state.withLock { state in
      let fault = state.faults.isEmpty ? nil : state.faults.removeFirst()
      if fault == .loseBefore { return (CommitOutcome.fenced, fault) }
      let holds = transaction.fences.allSatisfy { fence in
        (state.items[fence.key]?.modRevision ?? 0) == fence.modRevision
      }
      guard holds, transaction.access?.revision ?? state.access.revision == state.access.revision
      else { return (.fenced, fault) }
      let edit = transaction.access
      let isInterrupted = fault == .loseAccess
      for change in isInterrupted ? [] : edit?.changes ?? [] { state.access.apply(change) }
      state.revision += 1
      state.transactions.append(transaction)
      let (puts, deletes) = isInterrupted ? ([], []) : (edit?.puts ?? [], edit?.deletes ?? [])
      for key in transaction.deletes + deletes { state.items[key] = nil }
      for span in transaction.deletedRanges {
        state.items = state.items.filter { !span.contains($0.key) }
      }
      for put in transaction.leasedPuts {
        state.items[put.key] = StoredItem(
          key: put.key, value: put.value,
          createRevision: state.items[put.key]?.createRevision ?? state.revision,
          modRevision: state.revision, lease: put.lease)
      }
      for secret in transaction.secrets {
        state.items[secret.key] = StoredItem(
          key: secret.key, value: [],
          createRevision: state.items[secret.key]?.createRevision ?? state.revision,
          modRevision: state.revision, .encrypted(secret.value))
      }
      for put in transaction.puts + puts {
        let created = state.items[put.key]?.createRevision ?? state.revision
        state.items[put.key] = StoredItem(
          key: put.key, value: put.value, createRevision: created,
          modRevision: state.revision)
      }
      return (.applied(revision: state.revision), fault)
    }
    if fault != nil { throw StoreFailure.unknownOutcome("the answer is lost") }
    return outcome
  }

  func put(_ key: String, _ value: String) {
    let (revision, told) = state.withLock { state in
      state.revision += 1
      let bytes = Array(key.utf8)
      let created = state.items[bytes]?.createRevision ?? state.revision
      state.items[bytes] = StoredItem(
        key: bytes, value: Array(value.utf8), createRevision: created,
        modRevision: state.revision)
      return (state.revision, state.watchers.filter { bytes.starts(with: $0.prefix) }.map(\.told))
    }
    for tell in told { tell(revision, [Array(key.utf8)]) }
  }

  func remove(_ key: String) {
    state.withLock { state in
      state.revision += 1
      state.items[Array(key.utf8)] = nil
    }
  }

  /// All keys but the program's own records and type marks.
  var content: [String: String] {
    state.withLock { state in
      var content: [String: String] = [:]
      for item in state.items.values {
        let key = String(decoding: item.key, as: UTF8.self)
        if !ReservedKeys.contains(item.key) {
          content[key] = String(decoding: item.value, as: UTF8.self)
        }
      }
      return content
    }
  }
  /// The type marks, by the key or folder that they describe.
  var marks: [String: String] {
    state.withLock { state in
      var marks: [String: String] = [:]
      for item in state.items.values where item.key.starts(with: TypeMark.prefix.utf8) {
        let subject: String = String(
          decoding: item.key.dropFirst(TypeMark.prefix.utf8.count), as: UTF8.self)
        marks[subject] = String(decoding: item.value, as: UTF8.self)
      }
      return marks
    }
  }
  var revision: Int64 { state.withLock { $0.revision } }
  func head(_ source: String = "default") -> String? {
    state.withLock { $0.items[Array(ReservedKeys.head(of: source).utf8)] }
      .map { String(decoding: $0.value, as: UTF8.self) }
  }
}

/// A source that tests can change while a reconciler uses it.
final class SharedSource: ConfigSource {
  private struct Away: Error, CustomStringConvertible { let description = "nobody answers" }

  private let source = Mutex(ScriptedSource())
  let isAway = Mutex(false)
  let treeReads = Mutex(0)
  /// Called before each fetch.
  let onRefresh = Mutex<@Sendable () -> Void>({})

  func change(_ body: (inout ScriptedSource) -> Void) { source.withLock { body(&$0) } }

  var branch: String? { "main" }
  func refresh() throws {
    onRefresh.withLock { $0 }()
    if isAway.withLock({ $0 }) { throw Away() }
  }
  func tip() throws -> CommitID { try source.withLock { try $0.tip() } }
  func resolve(_ revision: String) throws -> CommitID {
    try source.withLock { try $0.resolve(revision) }
  }
  func facts(of id: CommitID) throws -> CommitFacts { try source.withLock { try $0.facts(of: id) } }
  func tree(of id: CommitID) throws -> SourceTree {
    treeReads.withLock { $0 += 1 }
    return try source.withLock { try $0.tree(of: id) }
  }
  func holds(_ id: CommitID) -> Bool { source.withLock { $0.holds(id) } }
  func firstParents(from tip: CommitID, until end: CommitID?, limit: Int) throws -> [CommitID] {
    try source.withLock { try $0.firstParents(from: tip, until: end, limit: limit) }
  }
  func isAncestor(_ ancestor: CommitID, of commit: CommitID) throws -> Bool {
    try source.withLock { try $0.isAncestor(ancestor, of: commit) }
  }
  func commits(reachableFrom tip: CommitID, butNotFrom end: CommitID?) throws -> [CommitID] {
    try source.withLock { try $0.commits(reachableFrom: tip, butNotFrom: end) }
  }
  func signature(of commit: CommitID) -> SignatureVerdict {
    source.withLock { $0.signature(of: commit) }
  }
}
