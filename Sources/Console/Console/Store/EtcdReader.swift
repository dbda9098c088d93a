import BinaryCoding
import ConfigSyncClient
import Daemon
import RecordModel
import Records
import StoreModel

/// A reader that needs only range requests. A watch would tell changes at less cost, but etcd does not say
/// reliably when it has told all.
struct EtcdReader: StoreReader {
  let user: String?
  let readable: KeySet
  private(set) var revision: Int64 = 0
  private let client: ConfigClient

  func origin() async throws -> StoreOrigin { try await client.origin() }

  init(_ client: ConfigClient, user: String?, readable: KeySet) async throws {
    (self.client, self.user, self.readable) = (client, user, readable)
    guard let first = readable.spans.first else { return }
    revision = try await read(.count, KeySpan(key: first.start), at: 0).revision
  }

  func items(in span: KeySpan, at revision: Int64, limit: Int) async throws -> [StoredItem] {
    try await read(.values, span, at: revision, limit: limit).items.map(StoredItem.init).map {
      $0.value.elementsEqual(Plaintext.redacted.utf8) ? $0.hidden : $0
    }
  }

  func records(matching query: RecordQuery) async throws -> RecordPage {
    let found: ClientRangeResult = try await EtcdReader.translating {
      try await ClientFilteredRange(query).read(by: client, consistency: .serializable)
    }
    guard found.revision >= revision else { throw ConsoleError.lagging }
    return RecordPage(found)
  }

  func count(in span: KeySpan, at revision: Int64) async throws -> Int {
    Int(try await read(.count, span, at: revision).count)
  }

  func changes(in span: KeySpan, after first: Int64, through last: Int64) async throws
    -> [KeyChange]
  {
    var changes: [KeyChange] = []
    for span in readable.within(span).spans {
      let put = try await keys(span, at: last, putAfter: first)
      let added = put.count { $0.createRevision > first }
      if try await count(in: span, at: first) + added == count(in: span, at: last) {
        changes += put.map { KeyChange($0.key, existed: $0.createRevision <= first, exists: true) }
        continue
      }
      // Keys were deleted, and only both lists tell which.
      let before = Set(try await keys(span, at: first).map(\.key))
      changes += put.map { KeyChange($0.key, existed: before.contains($0.key), exists: true) }
      changes += before.subtracting(try await keys(span, at: last).map(\.key))
        .map { KeyChange($0, existed: true, exists: false) }
    }
    return changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// Returns the versions since the key was last created.
  func versions(of key: KeyBytes, at revision: Int64, limit: Int) async throws -> [StoredItem] {
    var found = try await items(in: KeySpan(key: key), at: revision, limit: 1)
    while found.count < limit, let last = found.last, last.createRevision < last.modRevision {
      do {
        let earlier = try await items(in: KeySpan(key: key), at: last.modRevision - 1, limit: 1)
        guard !earlier.isEmpty else { break }
        found += earlier
      } catch let error as ConsoleError where error.kind == .compacted {
        break
      }
    }
    return found
  }

  func author(of key: KeyBytes, at revision: Int64) async -> String? {
    // The answer needs a majority, and a page is of use without it.
    (try? await client.authors(of: [(key, revision)]))?.first ?? nil
  }

  func encrypts(_ key: KeyBytes) -> Bool { false }

  func search(_ words: WordSearch, in span: KeySpan, limit: Int) -> [StoredItem]? { nil }

  func write(_ value: [UInt8]?, at name: String, over revision: Int64?) async throws
    -> CommitOutcome?
  {
    let key: KeyBytes = Array(name.utf8)
    do {
      return try await EtcdConfigTarget(client).commit(
        StoreTransaction(
          fences: revision.map { [.init(key: key, modRevision: $0)] } ?? [],
          puts: value.map { [(key, $0)] } ?? [], deletes: value == nil ? [key] : []))
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      return nil
    }
  }

  func secondsSinceRenewal(ofLease id: Int64) async throws -> Int64? {
    try await client.secondsSinceRenewal(ofLease: id)
  }

  private func keys(_ span: KeySpan, at revision: Int64, putAfter: Int64? = nil) async throws
    -> [ClientItem]
  {
    let found = try await read(
      .keys, span, at: revision, limit: ConsoleLimits.changedKeys + 1, putAfter: putAfter)
    guard found.items.count <= ConsoleLimits.changedKeys else { throw ConsoleError.tooManyChanges }
    return found.items
  }

  private func read(
    _ content: ClientPage.Content, _ span: KeySpan, at revision: Int64, limit: Int = 0,
    putAfter: Int64? = nil
  ) async throws -> ClientRangeResult {
    // etcd's permission for one key does not cover the range of that key alone.
    let end = span.isSingleKey ? [] : span.end
    let page = ClientPage(
      content, from: span.start, to: end, at: revision, limit: limit, putAfter: putAfter)
    return try await EtcdReader.translating { try await page.read(by: client) }
  }

  static func translating<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch let error as ClientError where error.cause == .compacted {
      throw ConsoleError.compacted
    } catch let error as ClientError where error.cause == .wrongPassword {
      throw ConsoleError.wrongPassword
    } catch let error as ClientError where error.cause == .unauthenticated {
      throw ConsoleError.signIn
    }
  }
}
