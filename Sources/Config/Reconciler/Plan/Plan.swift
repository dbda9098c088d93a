import Compiler
public import RecordModel
import Records

/// The changes that a commit makes in the store.
public struct Plan: Hashable, Sendable {
  public struct Put: Hashable, Sendable {
    public var path: ConfigPath
    /// The value, with `(sealed)` in the place of each secret.
    public var value: [UInt8]
    public var isNew: Bool
    /// The value with its secrets; nil if it has none.
    var secret: Plaintext?
  }

  /// Whether the store has applied the commit before.
  public enum Application: Sendable { case first, again }

  public var commit: CommitID
  public var puts: [Put]
  public var deletes: [ConfigPath]
  public var keyCount: Int
  /// The changes of what users may do.
  public var access: [AccessDifference] = []
  /// The warnings about what goes live, which its author may not have seen.
  package var warnings: [Diagnostic] = []
  var secrets: SecretsRecord?
  var changes: ChangesRecord?
  /// The refused commits whose whole changes go live with this one.
  var formerlyRefused: [CommitFacts] = []
  /// See `CommitRecord.isUnrelated`.
  var isUnrelated: Bool = false
}

/// Compares a commit's keys with those in the store. `Plan.add` adds the puts of keys with secrets.
///
/// A key that has the right value but was never written by this source is written again, so that a
/// commit answers for each key.
///
/// - Complexity: O(*n* log *n*) in keys; in changed keys only, if `actual.published` is known.
public func plan(
  _ desired: KeySpace, for commit: CommitID, on actual: ActualState,
  _ application: Plan.Application = .first
) -> Plan {
  // The commit's record moves to the new revision. So all of its keys are written at that revision,
  // too.
  let isAppliedAgain = application == .again
  if let published = actual.published, !isAppliedAgain, actual.ownership.inherited.isEmpty {
    return plan(desired, after: published, for: commit, on: actual)
  }
  var puts: [Plan.Put] = []
  for (path, item) in desired.items where item.secret == nil {
    guard isAppliedAgain || !actual.owns(path, with: item.value) else { continue }
    puts.append(Plan.Put(path: path, value: item.value, isNew: actual.items[path] == nil))
  }
  let deletes = actual.items.filter { path, item in
    desired.items[path] == nil
      && (actual.isOwned(item) || actual.ownership.inherited.contains(path))
  }.keys.sorted()
  return Plan(commit: commit, puts: puts, deletes: deletes, keyCount: desired.count)
}

/// Compares the keys with `published`, which the store is known to hold: only differences need a
/// look.
private func plan(
  _ desired: KeySpace, after published: KeySpace, for commit: CommitID, on actual: ActualState
) -> Plan {
  var (puts, deletes) = ([Plan.Put](), [ConfigPath]())
  desired.items.differences(from: published.items) { path, before, after in
    guard !before.hasValue(of: after), after?.secret == nil else { return }
    if let after {
      puts.append(Plan.Put(path: path, value: after.value, isNew: actual.items[path] == nil))
    } else if let item = actual.items[path], actual.isOwned(item) {
      deletes.append(path)
    }
  }
  return Plan(commit: commit, puts: puts, deletes: deletes, keyCount: desired.count)
}

extension Plan {
  mutating func add(_ writes: SecretWrites, on actual: ActualState) {
    secrets = writes.record
    guard !writes.values.isEmpty else { return }
    puts += writes.values.map { path, secret in
      Put(
        path: path, value: Array(Plaintext.redacted.utf8), isNew: actual.items[path] == nil,
        secret: secret)
    }
    puts.sort { $0.path < $1.path }
  }

  /// Notes for the record where the changes are.
  ///
  /// - Parameter clear: the keys with secrets that the store or its history has in plaintext.
  mutating func addPlaces(in desired: KeySpace, hiding clear: [ConfigPath]) {
    func folder(of paths: [ConfigPath]) -> String {
      guard let first = paths.min(), let last = paths.max() else { return "" }
      return String(decoding: commonFolder(first.text.utf8, last.text.utf8), as: UTF8.self)
    }
    var record = ChangesRecord(
      added: puts.count(where: \.isNew), folder: folder(of: puts.map(\.path) + deletes))
    var bytes = 0
    for put in puts {
      guard let origin = desired[put.path]?.origin else { continue }
      bytes +=
        put.path.text.utf8.count + (record.places[origin.file] == nil ? origin.file.utf8.count : 0)
      guard bytes <= ChangesRecord.namedBytes else { break }
      record.places[origin.file, default: [:]][put.path.text] = origin.start.line
    }
    if !clear.isEmpty {
      let fits = clear.reduce(0) { $0 + $1.text.utf8.count } <= ChangesRecord.namedBytes
      record.clearSecrets = fits ? clear.map(\.text) : [folder(of: clear)]
    }
    changes = record
  }

  /// Returns the commit's record.
  ///
  /// - Parameter time: the current time, in the format of RFC 3339.
  func record(
    _ facts: CommitFacts, at time: String? = nil, signedBy signer: Signer?,
    over freeze: CommitRecord.Override? = nil, branch: String? = nil, prefix: ConfigPath,
    access: AccessPlan? = nil
  ) -> CommitRecord {
    var record = CommitRecord(
      facts: facts, appliedAt: time, prefix: CommitRecord.prefix(of: prefix), signer: signer?.name,
      freezeOverride: freeze, branch: branch,
      counts: .init(keys: keyCount, puts: puts.count, deletes: deletes.count),
      access: access?.recorded)
    (record.secrets, record.changes) = (secrets, changes)
    record.list(
      ChangedKeys(
        puts.map { ChangedKeys.Change(Array($0.path.text.utf8), $0.isNew ? .added : .changed) }
          + deletes.map { ChangedKeys.Change(Array($0.text.utf8), .removed) }))
    return record
  }

  /// Returns the transaction that writes the keys, the head and the commit's record.
  ///
  /// - Throws: an error if the record can't be encoded.
  func transaction(
    _ record: CommitRecord, access: AccessPlan?, on actual: ActualState
  ) throws -> StoreTransaction {
    let source = actual.source
    var transaction = StoreTransaction(
      fences: actual.fences, puts: puts.plain, deletes: deletes.map { Array($0.text.utf8) },
      access: try access?.edit(of: source), secrets: puts.secret)
    // The commit must not have been rejected meanwhile, and the keys that it deletes must be
    // unchanged.
    transaction.fences.append(.init(ReservedKeys.rejections(of: source) + commit.text, at: 0))
    for path in deletes {
      transaction.fences.append(.init(path.text, at: actual.items[path]?.modRevision ?? 0))
    }
    // An amendment writes the head too, which fences all other writers.
    let head: CommitID = record.files?.commit ?? commit
    transaction.puts.append((Array(ReservedKeys.head(of: source).utf8), Array(head.text.utf8)))
    let suffix: String = actual.keepsHead(at: record.files) ? "-\(actual.headRevision)" : ""
    try transaction.put(record, at: ReservedKeys.commits(of: source) + commit.text + suffix)
    return transaction
  }
}

extension [Plan.Put] {
  var plain: [(key: [UInt8], value: [UInt8])] {
    compactMap { $0.secret == nil ? ([UInt8]($0.path.text.utf8), $0.value) : nil }
  }

  var secret: [(key: [UInt8], value: Plaintext)] {
    compactMap { put in put.secret.map { ([UInt8](put.path.text.utf8), $0) } }
  }
}

extension ActualState {
  /// Fences of every transaction: the head and the suspension record must be unchanged.
  var fences: [StoreTransaction.Fence] {
    [
      .init(ReservedKeys.head(of: source), at: headRevision),
      .init(ReservedKeys.suspension(of: source), at: suspensionRevision),
    ]
  }

  /// Returns the condition that a commit's rejection is as the run knows it.
  func rejectionFence(of commit: CommitID) -> StoreTransaction.Fence {
    StoreTransaction.Fence(
      ReservedKeys.rejections(of: source) + commit.text, at: rejectionRevisions[commit] ?? 0)
  }
}
