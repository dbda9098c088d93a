// A list of changed keys in a record is a JSON array with one string per key, in the order of the keys'
// bytes. Each string is a sign, the number of bytes shared with the previous key, a colon, and the rest:
//
//   ["+0:/api/host", "~5:port", "-5:timeout"]
//
// The signs are `+` for an added key, `~` for a changed one, `-` for a removed one, and `=` for one that an
// earlier application added or changed.

package import RecordModel
package import StoreModel

/// The keys that one revision changed, according to its record. Unlike the store's history, records are
/// never compacted.
package struct ChangedKeys: Hashable, Sendable {
  package enum Kind: Character, Sendable {
    case added = "+"
    case changed = "~"
    case removed = "-"
    /// The key was added or changed. Older records don't say which.
    case written = "="
  }

  package struct Change: Hashable, Sendable {
    package let key: [UInt8]
    package let kind: Kind

    package init(_ key: [UInt8], _ kind: Kind) {
      self.key = key
      self.kind = kind
    }
  }

  /// The answer to whether a revision changed certain keys.
  package enum Match: Sendable { case yes, no, unknown }

  /// The keys that the record lists, ascending.
  package let listed: [Change]
  /// True if the revision changed no other keys.
  package let isComplete: Bool
  /// A prefix of all changed keys, including those that are not listed.
  package let prefix: [UInt8]

  /// Creates a complete list.
  package init(_ changes: [Change]) {
    self.init(changes, isComplete: true, prefix: [])
  }

  private init(_ changes: [Change], isComplete: Bool, prefix: [UInt8]) {
    let sorted: [Change] = changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    listed = sorted
    self.isComplete = isComplete
    self.prefix =
      isComplete ? commonFolder(sorted.first?.key ?? [], sorted.last?.key ?? []) : prefix
  }

  /// Creates the list of a revision whose keys were not recorded.
  init(unknownUnder prefix: [UInt8]) {
    self.init([], isComplete: false, prefix: prefix)
  }

  /// Reads the keys of a commit's latest application.
  ///
  /// A record has no list if `places` says the same, or if it predates lists. Then the removed keys and the
  /// keys beyond `ChangesRecord.namedBytes` are missing.
  package init(_ record: CommitRecord) {
    if let list = record.changes?.keys, let decoded = ChangedKeys(decoding: list) {
      self = decoded
      return
    }
    let counts: CommitRecord.Counts = record.counts
    let added: Int? = record.changes?.added
    let kind: Kind = added == 0 ? .changed : added == counts.puts ? .added : .written
    let keys: [String] = record.changes?.places.values.flatMap(\.keys) ?? []
    self.init(
      keys.map { Change(Array($0.utf8), kind) },
      isComplete: keys.count == counts.puts && counts.deletes == 0,
      prefix: Array((record.changes?.folder ?? record.path.inside).utf8))
  }

  /// Reads the keys that a correction restored. A key without a revision had been deleted.
  init(_ record: CorrectionRecord) {
    if let emergency: EmergencyRecord = record.emergency {
      self = ChangedKeys(decoding: emergency.keys) ?? ChangedKeys(unknownUnder: [])
      return
    }
    // A correction of roles lists the source's record of them.
    let keys: [CorrectionRecord.Key] = record.keys.filter { !$0.key.hasPrefix(ReservedKeys.prefix) }
    self.init(keys.map { Change(Array($0.key.utf8), $0.revision == nil ? .added : .changed) })
  }

  /// - Returns: nil if the list is corrupt.
  init?(decoding list: [String]) {
    var changes: [Change] = []
    var previous: [UInt8] = []
    for line in list {
      let bytes: [UInt8] = Array(line.utf8)
      guard let colon = bytes.firstIndex(of: UInt8(ascii: ":")), colon > 1,
        let kind = Kind(rawValue: Character(Unicode.Scalar(bytes[0]))),
        let shared = Int(String(decoding: bytes[1..<colon], as: UTF8.self)),
        (0...previous.count).contains(shared)
      else { return nil }
      previous = Array(previous[..<shared] + bytes[(colon + 1)...])
      changes.append(Change(previous, kind))
    }
    self.init(changes)
  }

  /// The list for a record. The keys must be UTF-8, as the keys of commits are.
  package var encoded: [String] {
    var previous: [UInt8] = []
    return listed.map { change in
      var shared: Int = zip(previous, change.key).prefix { $0 == $1 }.count
      // The rest must not begin inside a character.
      while shared > 0, shared < change.key.count, UTF8.isContinuation(change.key[shared]) {
        shared -= 1
      }
      previous = change.key
      let rest: String = String(decoding: change.key[shared...], as: UTF8.self)
      return "\(change.kind.rawValue)\(shared):\(rest)"
    }
  }

  /// Returns the listed change of a key; nil if there is none.
  package func kind(of key: [UInt8]) -> Kind? { listed.first { $0.key == key }?.kind }

  /// Returns whether the revision changed a key of the span.
  package func match(_ span: KeySpan) -> Match {
    if listed.contains(where: { span.contains($0.key) }) { return .yes }
    let all: KeySpan = KeySpan(prefix: prefix)
    guard !isComplete, let common = all.within(span) else { return .no }
    return common == all ? .yes : .unknown
  }
}
