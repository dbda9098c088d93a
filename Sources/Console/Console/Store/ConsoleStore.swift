package import BinaryCoding
package import GRPCServer
package import RecordModel
package import Records
package import StoreModel

/// The store that a console shows: the member of its process, or a cluster behind the etcd API. Nothing
/// here decrypts a value, or writes anything but a request to sync.
package protocol ConsoleStore: Sendable {
  /// The way to a reader with the rights that a user has at the time of the call. It throws
  /// `ConsoleError.signIn` once the user's login has ended.
  typealias Access = @Sendable () async throws -> any StoreReader

  /// Returns the access of a request without a session: by its certificate, or while permissions are off.
  func access(of request: HTTPRequest) -> Access
  func signIn(_ proof: Proof, by request: HTTPRequest) async throws -> Access
  /// Returns a reader for the records of the sources, with the process's own rights.
  func recordReader() async throws -> any StoreReader
  func health() async -> HealthTable
}

package enum Proof: Sendable {
  case password(user: String, String)
  /// A token of the OpenID Connect issuer.
  case token(String)
}

/// A reader with the rights of one user. It needs no majority. Its records are those of `revision` or of a
/// later one.
package protocol StoreReader: RecordStore {
  /// The user's name; nil while permissions are off.
  var user: String? { get }
  var readable: KeySet { get }
  /// The newest revision when the reader was made.
  var revision: Int64 { get }

  /// Returns true if the store is known to encrypt a key whatever its value.
  func encrypts(_ key: KeyBytes) -> Bool

  func items(in span: KeySpan, at revision: Int64, limit: Int) async throws -> [StoredItem]
  func count(in span: KeySpan, at revision: Int64) async throws -> Int
  /// Returns the readable keys of a span that were written or deleted between two revisions, ascending.
  func changes(in span: KeySpan, after first: Int64, through last: Int64) async throws
    -> [KeyChange]
  /// Returns the versions of a key up to a revision, newest first, as far as they are known.
  func versions(of key: KeyBytes, at revision: Int64, limit: Int) async throws -> [StoredItem]
  /// Returns the first of the newest keys that have the words; nil if the store can't search.
  func search(_ words: WordSearch, in span: KeySpan, limit: Int) throws -> [StoredItem]?
  /// Writes or deletes a request for the reconciler as the user; nil if the user lacks permission.
  ///
  /// - Parameter revision: the revision that the key must have; nil for any.
  func write(_ value: [UInt8]?, at name: String, over revision: Int64?) async throws
    -> CommitOutcome?
  /// Returns the time since a lease was renewed; nil if it has expired. It needs a leader.
  func secondsSinceRenewal(ofLease id: Int64) async throws -> Int64?
  /// Returns the revision at which the store began after a restore; nil if it was not restored. Only a
  /// member's own reader can tell without a quorum, so others return nil.
  func origin() async throws -> StoreOrigin
}

extension StoreReader {
  package func origin() async throws -> StoreOrigin { StoreOrigin() }

  package func secondsSinceRenewal(ofLease id: Int64) async throws -> Int64? { nil }
}

extension StoredItem {
  /// The value as the console may show it. A secret has no bytes here, even if it was decrypted.
  enum Content: Hashable, Sendable {
    case bytes([UInt8])
    case sealed
    case absent
    /// The key had a value, which the store has compacted.
    case compacted

    var bytes: [UInt8] { if case .bytes(let bytes) = self { bytes } else { [] } }
  }

  /// In a key's history, a deletion is an item without a create revision.
  var content: Content {
    createRevision == 0 ? .absent : secrecy == .plain ? .bytes(value) : .sealed
  }

  /// The same item without its value.
  var hidden: StoredItem {
    StoredItem(
      key: key, value: [], createRevision: createRevision, modRevision: modRevision, lease: lease,
      .hidden)
  }
}

package struct KeyChange: Sendable {
  enum Kind: String, Encodable { case added, changed, removed }

  package var key: KeyBytes
  package var existed: Bool
  package var exists: Bool

  package init(_ key: KeyBytes, existed: Bool, exists: Bool) {
    (self.key, self.existed, self.exists) = (key, existed, exists)
  }

  var kind: Kind { !existed ? .added : exists ? .changed : .removed }
}
