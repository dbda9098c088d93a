import RecordModel
import Records
import Synchronization

/// Returns a commit id that begins with `number` as seven digits.
func id(_ number: Int) -> CommitID {
  let digits: String = String(number)
  return CommitID(
    String(repeating: "0", count: 7 - digits.count) + digits + String(repeating: "a", count: 33))!
}

/// A store in memory that is written as a reconciler writes it, and counts the bytes that it returns.
final class MemoryRecords: RecordStore {
  private struct State {
    var records: [String: StoredRecord] = [:]
    var revision: Int64 = 1
    var bytes: Int = 0
  }

  private let state: Mutex<State> = Mutex(State())

  var reader: RecordReader { RecordReader(self) }

  func author(of key: [UInt8], at revision: Int64) -> String? { nil }

  func records(matching query: RecordQuery) -> RecordPage {
    state.withLock { state in
      let page: RecordPage = query.page(of: Array(state.records.values))
      for record in page.records { state.bytes += record.key.count + record.value.count }
      return page
    }
  }

  /// Returns the number of bytes that were read since the last call.
  func takeBytes() -> Int {
    state.withLock { state in
      defer { state.bytes = 0 }
      return state.bytes
    }
  }

  /// Writes keys in one revision, and returns it.
  @discardableResult
  func write(_ values: [String: [UInt8]]) -> Int64 {
    state.withLock { state in
      state.revision += 1
      for (key, value) in values {
        state.records[key] = StoredRecord(
          key: Array(key.utf8), value: value,
          createRevision: state.records[key]?.createRevision ?? state.revision,
          modRevision: state.revision)
      }
      return state.revision
    }
  }

  @discardableResult
  func put(_ record: some Encodable, at key: String) throws -> Int64 {
    write([key: try ReservedKeys.encode(record)])
  }

  func record(_ number: Int, parent: Int? = nil, source: String = "app") -> CommitRecord {
    CommitRecord(
      facts: facts(number, parent: parent), appliedAt: "applied", prefix: "/\(source)",
      counts: CommitRecord.Counts(keys: 1, puts: 1, deletes: 0))
  }

  @discardableResult
  func apply(
    _ number: Int, parent: Int? = nil, source: String = "app", earlier: [Int64]? = nil,
    changing keys: ChangedKeys? = nil
  ) throws -> Int64 {
    var record: CommitRecord = record(number, parent: parent, source: source)
    record.earlier = earlier
    if let keys {
      record.changes = ChangesRecord(added: 0, folder: "")
      record.list(keys)
    }
    return write([
      ReservedKeys.head(of: source): Array(id(number).text.utf8),
      ReservedKeys.commits(of: source) + id(number).text: try ReservedKeys.encode(record),
    ])
  }

  func refuse(_ number: Int, parent: Int? = nil) throws {
    try put(
      RefusalRecord(facts: facts(number, parent: parent), diagnostics: []),
      at: ReservedKeys.refusals(of: "app") + id(number).text)
  }

  func reject(_ number: Int) throws {
    try put(
      RejectionRecord(by: "Ada", reason: "bad", time: "now"),
      at: ReservedKeys.rejections(of: "app") + id(number).text)
  }

  private func facts(_ number: Int, parent: Int?) -> CommitFacts {
    let person: CommitFacts.Person = CommitFacts.Person(
      name: "Ada", email: "ada@example.com", secondsSince1970: 0, offsetMinutes: 0)
    return CommitFacts(
      commit: id(number), parents: parent.map { [id($0)] } ?? [], tree: "", author: person,
      committer: person, subject: "Change \(number)")
  }
}
