import Compiler
import RecordModel

/// The changes of type marks that belong to a commit.
struct MarkPlan: Sendable {
  /// The marks after the commit; nil if they can't be read, so that the commit is applied without them.
  var desired: DesiredMarks?
  var edits: [MarkEdit] = []
  /// The keys of the store's commit; nil if they are unknown, or if there are no edits.
  var previous: KeySpace?
  /// The changes of type that the values don't show.
  var types: [ConfigPath: TypeChange] = [:]
  /// The first key of each folder that turns from a list into a map, or back. Writing it makes `wait` expect the revision.
  var reshaped: Set<ConfigPath> = []

  /// Returns true if a key is to be written even if its bytes stay the same.
  func retypes(_ path: ConfigPath) -> Bool { types[path]?.text != nil || reshaped.contains(path) }
}

/// Keeps the store's type marks in line with the live keys. If the store refuses them, a commit is applied without them.
final class MarkSync {
  private let inputs: RunInputs
  private let store: SourceStore
  /// True if a commit is live, and writing the rest of its marks has failed.
  private(set) var hasUnfinishedMarks: Bool = false

  init(_ inputs: RunInputs, store: SourceStore) {
    self.inputs = inputs
    self.store = store
  }

  /// Compares the marks of a valid commit with those in the store.
  func planMarks(of keys: KeySpace, _ settings: Settings) async throws -> MarkPlan {
    let desired: DesiredMarks = DesiredMarks(of: keys, settings)
    guard let edits = try await markEdits(toward: desired, settings) else { return MarkPlan() }
    var plan: MarkPlan = MarkPlan(desired: desired, edits: edits)
    guard !edits.isEmpty else {
      // A whole batch is validated before its first write, and each commit would compare all marks.
      store.actual.marks.matched = desired
      return plan
    }
    plan.previous = store.actual.head == nil ? KeySpace.empty : store.actual.published
    if plan.previous == nil { plan.previous = await store.compileLive()?.keySpace }
    // A mark that was only missing changes no type, so its value is not written again.
    guard let previous = plan.previous else { return plan }
    for case .key(let path) in edits.lazy.map(\.subject) {
      plan.types[path] = TypeChange(from: previous[path], to: keys[path])
    }
    for case .folder(let folder) in edits.lazy.map(\.subject)
    where previous.mark(of: .folder(folder)) != keys.mark(of: .folder(folder))
      && previous.hasOnlyIndexes(in: folder) && keys.hasOnlyIndexes(in: folder)
    {
      if let first = keys.items.first(from: folder.appending(escaped: "")) {
        plan.reshaped.insert(first.key)
      }
    }
    return plan
  }

  /// Commits a transaction with as many of its marks as the store accepts.
  ///
  /// - Returns: the revision, and the edits that are left for `finishMarks`.
  func commit(
    _ transaction: StoreTransaction, of id: CommitID, _ marks: MarkPlan, publishing keys: KeySpace
  ) async throws -> (revision: Int64, rest: [MarkEdit]) {
    guard !marks.edits.isEmpty else { return (try await store.commit(transaction, of: id), []) }
    do {
      return (try await commit(transaction, of: id, with: marks.edits), [])
    } catch ReconcileError.target(let failure) where failure.kind == .refused {
      if failure.cause == .permissionDenied {
        return (try await store.commit(transaction, of: id), marks.edits)
      }
    }
    try await checkAcceptance(of: transaction)
    let order: MarkOrder = MarkOrder(marks.edits, from: marks.previous, to: keys)
    var rest: [MarkEdit] = marks.edits
    do {
      try await writeMarks(order.before)
      rest = order.together + order.after
      return (try await commit(transaction, of: id, with: order.together), order.after)
    } catch ReconcileError.target(let failure) where failure.kind == .refused {
      return (try await store.commit(transaction, of: id), rest)
    }
  }

  /// Writes the marks that the commit's transaction left out.
  ///
  /// - Precondition: `actual` includes the commit.
  func finishMarks(_ rest: [MarkEdit], of plan: MarkPlan) async {
    guard let desired = plan.desired else { return }
    do {
      try await completeMarks(rest, toward: desired)
    } catch {
      // The commit is live and must be reported. The end of the run retries, and reports the error.
      hasUnfinishedMarks = true
    }
  }

  /// Makes the store's marks those of its commit: after a change by another client, and after an upgrade.
  func restoreMarks(of keys: KeySpace, _ settings: Settings) async throws {
    let desired: DesiredMarks = DesiredMarks(of: keys, settings)
    guard let edits = try await markEdits(toward: desired, settings) else { return }
    try await completeMarks(edits, toward: desired)
  }

  /// Writes or deletes the record from which `status` learns of a missing permission.
  func recordMarkPermission() async {
    guard let permission = store.actual.marks.permission, store.actual.head != nil,
      permission != store.actual.marks.recordedPermission
    else { return }
    // The record only informs, so a failure must not fail the run. The next run retries.
    if (try? await record(permission)) == true {
      store.actual.marks.recordedPermission = permission
    }
  }

  private func record(_ permission: StoredMarks.Permission) async throws -> Bool {
    let key: String = MarkDenialRecord.key(of: store.actual.source)
    let stored: StoredItem? = try await store.target.item(key)
    var transaction = StoreTransaction(fences: store.actual.fences)
    switch permission {
    case .sufficient:
      guard let stored else { return true }
      transaction.deletes = [stored.key]
    case .missing(let prefix):
      // A corrupt record is replaced.
      let known: MarkDenialRecord? = stored.flatMap { try? ReservedKeys.decode(from: $0.value) }
      guard known?.prefix != prefix else { return true }
      try transaction.put(MarkDenialRecord(prefix: prefix, since: inputs.now), at: key)
    }
    return try await store.target.commit(transaction) != .fenced
  }

  /// Returns the edits toward some marks; nil if the user may not read the store's. A plan leaves marks out.
  private func markEdits(
    toward desired: DesiredMarks, _ settings: Settings
  ) async throws -> [MarkEdit]? {
    guard !inputs.options.plansAhead else { return nil }
    let previous: ConfigPath? = store.actual.headRecord?.path
    let prefixes: [ConfigPath] = [desired.prefix] + (previous.map { [$0] } ?? [])
    if let denied = try await store.reader.readMarks(under: prefixes, into: &store.actual.marks) {
      store.actual.marks.matched = nil
      store.actual.marks.permission =
        settings.publishesTypes ? .missing(prefix: StoredMarks.range(of: denied)) : .sufficient
      return nil
    }
    return store.actual.marks.edits(
      toward: desired, from: previous, isForeign: store.actual.isForeign
    ).filter {
      edit in
      edit.subject.belongs(to: desired.prefix)
        || !store.actual.delegated.contains(key: edit.subject.liveKey)
    }
  }

  private func completeMarks(_ edits: [MarkEdit], toward desired: DesiredMarks) async throws {
    do {
      try await writeMarks(edits)
      store.actual.marks.matched = desired
      store.actual.marks.permission = .sufficient
    } catch ReconcileError.target(let failure) where failure.cause == .permissionDenied {
      store.actual.marks.permission = .missing(prefix: StoredMarks.range(of: desired.prefix))
    }
  }

  private func writeMarks(_ edits: [MarkEdit]) async throws {
    store.actual.marks.matched = nil
    let writer: MarkWriter = MarkWriter(
      target: store.target, source: store.actual.source, fences: store.actual.fences)
    try await writer.write(edits) { batch, revision in
      store.actual.marks.take(batch)
      store.revisions.append(revision)
    }
  }

  private func commit(
    _ transaction: StoreTransaction, of id: CommitID, with edits: [MarkEdit]
  ) async throws -> Int64 {
    let revision: Int64 = try await store.commit(transaction.adding(edits), of: id)
    store.actual.marks.take(edits)
    return revision
  }

  /// Throws if the store would refuse a transaction, so that no marks are written ahead of it in vain.
  ///
  /// The store checks size and permissions before conditions, and no key is written at revision 1.
  private func checkAcceptance(of transaction: StoreTransaction) async throws {
    var probe: StoreTransaction = transaction
    probe.fences[0].modRevision = 1
    _ = try await store.target.send(probe)
  }
}

extension Plan {
  /// Adds the keys without secrets whose type alone has changed, so that their watchers and their history
  /// show the change.
  mutating func add(_ marks: MarkPlan, from desired: KeySpace) {
    guard !marks.types.isEmpty || !marks.reshaped.isEmpty else { return }
    let written: Set<ConfigPath> = Set(puts.map(\.path))
    for path in marks.reshaped.union(marks.types.keys)
    where marks.retypes(path) && !written.contains(path) {
      guard let item = desired[path], item.secret == nil else { continue }
      puts.append(Put(path: path, value: item.value, isNew: false))
    }
    puts.sort { $0.path < $1.path }
  }
}

extension ChangesRecord {
  /// Records the first changes of type.
  mutating func list(_ changes: [ConfigPath: TypeChange]) {
    var bytes: Int = 0
    var listed: [String: TypeChange] = [:]
    for (path, change) in changes.sorted(by: { $0.key < $1.key }) {
      bytes += path.text.utf8.count
      guard bytes <= ChangesRecord.typeBytes else { break }
      listed[path.text] = change
    }
    types = listed.isEmpty ? nil : listed
  }
}
