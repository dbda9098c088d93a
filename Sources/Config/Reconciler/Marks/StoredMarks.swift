import Compiler
import RecordModel

/// The type marks that a commit needs.
struct DesiredMarks: Sendable {
  /// The keys whose types are published; none with `types: false`.
  var keys: KeySpace
  var prefix: ConfigPath
  var delegated: DelegatedPrefixes
  /// The marks of other keys are left alone.
  var only: KeyFilter = .all
}

extension DesiredMarks {
  init(of keys: KeySpace, _ settings: Settings) {
    self.keys = settings.publishesTypes ? keys : .empty
    prefix = settings.prefix
    delegated = settings.delegated
    only = settings.only
  }
}

/// A write or deletion of one type mark.
struct MarkEdit: Hashable, Sendable {
  var subject: MarkSubject
  /// The mark in the store; nil if there is none, or if its value is unknown to this version.
  var old: TypeMark?
  /// The mark to write; nil to delete it.
  var new: TypeMark?
}

/// The type marks that the store holds under a source's prefixes.
///
/// Sources don't overlap, so these marks belong to the source, whoever wrote them. They are compared with the
/// commit and not with a record of earlier writes, which also fixes what earlier releases left behind.
struct StoredMarks: Sendable {
  /// The reconciler's permission for its marks.
  enum Permission: Hashable, Sendable {
    case sufficient
    case missing(prefix: String)
  }

  private var values: [MarkSubject: [UInt8]] = [:]
  /// Marks that the store could not decrypt. They are left alone until they are read again.
  private var locked: Set<MarkSubject> = []
  /// The prefixes whose marks are in `values`.
  private(set) var prefixes: Set<ConfigPath> = []
  /// The marks that the store is known to hold; nil if all must be compared.
  var matched: DesiredMarks?
  /// The permission as of the last read or write; nil if there was none.
  var permission: Permission?
  /// The permission that the source's `MarkDenialRecord` states; nil if it was not read.
  var recordedPermission: Permission?

  /// Returns the start of the keys of all marks under a prefix.
  static func range(of prefix: ConfigPath) -> String { TypeMark.key(for: prefix.inside) }

  /// Adds the marks that were read from the range of a prefix.
  mutating func add(_ items: [StoredItem], under prefix: ConfigPath) {
    prefixes.insert(prefix)
    matched = nil
    for item in items {
      guard let subject = MarkSubject(markKey: item.key), subject.belongs(to: prefix) else {
        continue
      }
      values[subject] = item.plaintext?.exposed ?? []
      if item.secrecy == .locked { locked.insert(subject) }
    }
  }

  /// Returns the edits that make the store hold exactly the desired marks, sorted by key.
  ///
  /// - Parameters:
  ///   - previous: the prefix of the store's commit, whose marks are deleted if the prefix changes.
  ///   - isForeign: returns true for an existing key of another client. Its mark is left alone.
  /// - Complexity: O(*m* log *n*) in changed keys if `matched` is known; otherwise O(*n*).
  func edits(
    toward desired: DesiredMarks, from previous: ConfigPath?, isForeign: (ConfigPath) -> Bool
  ) -> [MarkEdit] {
    var wanted: [MarkSubject: TypeMark] = [:]
    var subjects: Set<MarkSubject>
    if let matched, matched.prefix == desired.prefix {
      subjects = desired.keys.markSubjects(changedSince: matched.keys, under: desired.prefix)
      for subject in subjects { wanted[subject] = desired.keys.mark(of: subject) }
    } else {
      wanted = desired.keys.marks(under: desired.prefix)
      subjects = Set(wanted.keys)
      for subject in values.keys
      where subject.belongs(to: desired.prefix) || previous.map(subject.belongs) == true {
        subjects.insert(subject)
      }
    }
    let edits: [(key: [UInt8], edit: MarkEdit)] = subjects.compactMap { subject in
      let stored: [UInt8]? = values[subject]
      guard stored != wanted[subject]?.stored, !locked.contains(subject),
        !desired.delegated.contains(key: subject.liveKey),
        desired.only.contains(key: subject.liveKey)
      else { return nil }
      if case .key(let path) = subject, desired.keys[path] == nil, isForeign(path) { return nil }
      let old: TypeMark? = stored.flatMap(TypeMark.init(stored:))
      return (subject.markKey, MarkEdit(subject: subject, old: old, new: wanted[subject]))
    }
    return edits.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.edit)
  }

  /// Updates the state after the store has applied some edits.
  mutating func take(_ edits: some Sequence<MarkEdit>) {
    for edit in edits { values[edit.subject] = edit.new?.stored }
  }
}

extension TypeMark {
  fileprivate var stored: [UInt8] { Array(rawValue.utf8) }
}

extension StoreTransaction {
  /// Returns the transaction with edits of marks.
  func adding(_ edits: some Sequence<MarkEdit>) -> StoreTransaction {
    var whole: StoreTransaction = self
    for edit in edits {
      if let mark = edit.new {
        whole.puts.append((edit.subject.markKey, mark.stored))
      } else {
        whole.deletes.append(edit.subject.markKey)
      }
    }
    return whole
  }
}

extension ActualState {
  /// Returns true if a key exists and belongs to another client.
  func isForeign(_ path: ConfigPath) -> Bool {
    items[path].map { !isOwned($0) && !ownership.inherited.contains(path) } ?? false
  }
}
