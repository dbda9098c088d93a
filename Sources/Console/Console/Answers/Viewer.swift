import Foundation
import RecordModel
import Records
import StoreModel

/// A user's view for one request. All answers read keys through it: it leaves out those that the user may
/// not read and the program's own records, and it seals secrets that a store has in clear text.
struct Viewer: Sendable {
  let reader: any StoreReader
  let ledger: Ledger
  /// The records of all sources, read with the process's own permissions.
  let records: RecordReader
  let readable: KeySet
  /// The keys that pages show.
  private(set) var visible: KeySet
  /// The sources whose records the user may read.
  let sources: [Ledger.Source]
  let repositories: [String: SourceRepository]

  /// - Precondition: the ledger is no older than the reader, so that it knows all secrets.
  init(
    _ reader: any StoreReader, _ ledger: Ledger, _ records: RecordReader,
    _ repositories: [String: SourceRepository]
  ) {
    self.records = records
    let readable = reader.readable
    (self.reader, self.ledger, self.repositories, self.readable) = (
      reader, ledger, repositories, readable
    )
    visible = readable.without([
      KeySpan(prefix: ReservedKeys.prefix.utf8), KeySpan(prefix: TypeMark.prefix.utf8),
      KeySpan(prefix: CandidateKeys.prefix.utf8),
    ])
    sources = ledger.sources.filter {
      readable.covers(KeySpan(prefix: ReservedKeys.source($0.name).utf8))
    }
  }

  var now: Int64 { reader.revision }

  /// The view of the type marks that the user may read.
  var markViewer: Viewer {
    var viewer: Viewer = self
    viewer.visible = readable.within(KeySpan(prefix: TypeMark.prefix.utf8))
    return viewer
  }

  func knows(_ source: String) -> Bool { sources.contains { $0.name == source } }

  /// Returns true if the user may read a source's records and all its keys. Findings, files and branches
  /// need that, since they show keys.
  func readsAll(of source: String) -> Bool {
    sources.contains { $0.name == source && readable.covers(KeySpan(prefix: $0.prefix.utf8)) }
  }

  func repository(of source: String) -> SourceRepository? {
    readsAll(of: source) ? repositories[source] : nil
  }

  /// Returns the keys that a source publishes. No other value of its repository may be shown.
  func filter(of source: String) -> KeyFilter {
    ledger.source(named: source)?.status.scope.only ?? .all
  }

  /// Returns the revision that a request names; the newest one for nil or `live`.
  func revision(_ text: String?) throws -> Int64 {
    guard let text, text != "live" else { return now }
    guard let number = Int64(text), 0 < number, number <= now else {
      throw ConsoleError(.missing, "Revision \(oneLine(text, bytes: 50)) does not exist.")
    }
    return number
  }

  func sealing(_ item: StoredItem) -> StoredItem {
    redacted(item.content, of: item.key).content == .sealed ? item.hidden : item
  }

  func items(in span: KeySpan, at revision: Int64, limit: Int) async throws -> [StoredItem] {
    var found: [StoredItem] = []
    for span in visible.within(span).spans where found.count < limit {
      found += try await reader.items(in: span, at: revision, limit: limit - found.count).map(
        sealing)
    }
    return found
  }

  /// Returns the item of each of some ascending keys. Neighbours are read together.
  func items(of keys: [KeyBytes], at revision: Int64) async throws -> [StoredItem?] {
    var (found, size) = ([StoredItem?](), 1)
    while found.count < keys.count {
      let start = found.count
      let span = KeySpan(from: keys[start], to: keys[keys.count - 1] + [0])
      let page = try await items(in: span, at: revision, limit: size)
      for item in page {
        while keys[found.count].lexicographicallyPrecedes(item.key) { found.append(nil) }
        if keys[found.count] == item.key { found.append(item) }
      }
      if page.count < size { found += Array(repeating: nil, count: keys.count - found.count) }
      size = min(ConsoleLimits.rows, 2 * (found.count - start))
    }
    return found
  }

  func content(of key: KeyBytes, at revision: Int64) async throws -> StoredItem.Content {
    try await items(in: KeySpan(key: key), at: revision, limit: 1).first?.content ?? .absent
  }

  func count(in span: KeySpan, at revision: Int64) async throws -> Int {
    var count = 0
    for span in visible.within(span).spans {
      count += try await reader.count(in: span, at: revision)
    }
    return count
  }

  func changes(under folder: KeyBytes = [], after first: Int64, through last: Int64) async throws
    -> [KeyChange]
  {
    guard 0 < first, first < last, let span = KeySpan(prefix: folder).within(.all) else {
      return []
    }
    return try await reader.changes(in: span, after: first, through: last).filter {
      visible.contains($0.key)
    }
  }

  /// Returns the keys that one revision has changed; nil if they are compacted or too many.
  func changes(at revision: Int64) async throws -> [KeyChange]? {
    do {
      return try await changes(after: revision - 1, through: revision)
    } catch let error as ConsoleError where [.compacted, .impossible].contains(error.kind) {
      return nil
    }
  }

  func unlessCompacted<Value>(_ read: () async throws -> Value) async throws -> Value? {
    do { return try await read() } catch let error as ConsoleError where error.kind == .compacted {
      return nil
    }
  }
}
