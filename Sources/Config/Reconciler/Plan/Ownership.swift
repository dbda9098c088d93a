import RecordModel

/// The keys under a source's prefix that belong to other clients.
///
/// A key belongs to the source if one of its commits or corrections created it or wrote it last. The state
/// is proportional to the live keys, not to the commits.
struct Ownership: Sendable {
  /// The number of unknown revisions up to which all are looked up. Beyond it, `inherits` settles most.
  static let exactRevisions: Int = 16
  /// The number of cached revisions that no key has, past which they are dropped.
  private static let spareRevisions: Int = 256

  /// The revision of the head when the reconciler first read it. Later changes are always looked up.
  var baseline: Int64 = 0
  var foreign: Set<[UInt8]> = []
  /// The foreign keys that another source has handed over. The next commit writes or deletes each of them.
  var inherited: Set<ConfigPath> = []
  /// For each cached revision, whether the source made it. None is later than the head: after a restore from
  /// a backup, such a revision could be another client's.
  private var verdicts: [Int64: Bool] = [:]

  /// Returns true if the source is known to have made a revision; nil if that is unknown.
  func isOwn(_ revision: Int64) -> Bool? { verdicts[revision] }

  /// Returns true if the cached revisions prove that the source owns an item.
  func proves(_ item: StoredItem) -> Bool {
    verdicts[item.modRevision] == true || verdicts[item.createRevision] == true
  }

  /// Returns the revisions of the items that are not cached.
  func unknownRevisions(of items: [StoredItem]) -> Set<Int64> {
    Set(items.flatMap { [$0.createRevision, $0.modRevision] }.filter { verdicts[$0] == nil })
  }

  /// Returns true if the head publishes an item, and nobody has written it since the baseline. Applying a
  /// commit takes over all its keys, so the source owns that item.
  func inherits(_ item: StoredItem, from published: KeySpace.Item?) -> Bool {
    guard let published, item.modRevision <= baseline else { return false }
    return published.secret != nil || item.holds(published.value)
  }

  /// Caches the result of a lookup.
  mutating func learn(_ own: Set<Int64>, among revisions: Set<Int64>, head: Int64) {
    for revision in revisions where revision <= head { verdicts[revision] = own.contains(revision) }
  }

  /// Caches the revision of a commit that was just applied.
  ///
  /// - Complexity: amortized O(1).
  mutating func add(commitAt revision: Int64, keeping items: some Collection<StoredItem>) {
    verdicts[revision] = true
    inherited = []
    if verdicts.count > 3 * items.count + Ownership.spareRevisions { keepRevisions(of: items) }
  }

  /// Drops the keys, and keeps the revisions that they will probably have when they are read again.
  mutating func forgetKeys(_ items: some Collection<StoredItem>) {
    foreign = []
    inherited = []
    if verdicts.count > Ownership.spareRevisions { keepRevisions(of: items) }
  }

  private mutating func keepRevisions(of items: some Collection<StoredItem>) {
    var kept: [Int64: Bool] = [:]
    for item in items {
      kept[item.createRevision] = verdicts[item.createRevision]
      kept[item.modRevision] = verdicts[item.modRevision]
    }
    verdicts = kept
  }
}
