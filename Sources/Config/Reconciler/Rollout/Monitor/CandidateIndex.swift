import RecordModel
import Records

/// The keys and selections of a stored candidate, without its values.
struct CandidateIndex: Sendable {
  /// The origin of a change.
  struct Area: Hashable, Sendable {
    /// The staged folder; nil for an unstaged key.
    var folder: String?
    /// Nil if the record does not name the commit.
    var commit: CommitID?
  }

  /// The revision of each key that holds a change.
  private(set) var changes: [[UInt8]: Int64] = [:]
  /// The attempt's readable selections, by the followed prefix.
  var selections: [[UInt8]: Selection] = [:]
  /// The areas of the changes at or below each key and folder.
  private var areas: [[UInt8]: Set<Area>] = [:]

  /// - Parameter records: the keys of the candidate. Only selections need their values.
  init(_ records: [StoredRecord], of rollout: RolloutRecord) {
    let slash: UInt8 = UInt8(ascii: "/")
    for record in records {
      switch CandidateKey(record.key) {
      case .change(let key), .folderMark(let key):
        changes[record.key] = record.modRevision
        let area: Area = Area(
          folder: rollout.settings.stagedFolder(of: key),
          commit: rollout.commit(changing: key)?.commit)
        for end in 0...key.count where end == 0 || end == key.count || key[end - 1] == slash {
          areas[Array(key[..<end]), default: []].insert(area)
        }
      case .selection(let prefix):
        // An unreadable selection is overwritten like a missing one.
        let selection: Selection? = try? ReservedKeys.decode(from: record.value)
        if selection?.attempt == rollout.attempt { selections[prefix] = selection }
      case nil: break
      }
    }
  }

  /// The highest number of a roll call in the selections.
  var rollCall: Int { selections.values.compactMap(\.rollCall).max() ?? 0 }

  /// The lifetime that the selections were first written with; nil if there are none.
  var ttlSeconds: Int? { selections.values.map(\.ttlSeconds).min() }

  /// Returns the areas of the changes that a consumer of a prefix sees.
  ///
  /// - Parameter includesOwnKey: true if the consumer also follows the key that is named like the prefix.
  func changedAreas(under prefix: [UInt8], includesOwnKey: Bool) -> Set<Area> {
    let inside: Set<Area> = areas[prefix] ?? []
    return includesOwnKey ? inside.union(areas[prefix.dropLast()] ?? []) : inside
  }
}
