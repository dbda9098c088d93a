import StoreModel

/// A key with its value and its revisions.
public struct ClientItem: Hashable, Sendable {
  public var key: [UInt8]
  public var value: [UInt8]
  public var createRevision: Int64
  public var modRevision: Int64
  public var version: Int64
  /// Id of the lease that the key is attached to; 0 for none.
  public var lease: Int64
  /// The way in which the store keeps the value; always `plain` unless the read was `ClientSecrets.marked`.
  public var secrecy = Secrecy.plain

  /// False if the value is empty because the store can't decrypt it.
  public var isReadable: Bool { secrecy == .plain || secrecy == .encrypted }

  public enum Secrecy: Int, Hashable, Sendable {
    case plain
    /// The store keeps the value encrypted, and has decrypted it.
    case encrypted
    /// The value is empty, because the master key is unavailable.
    case locked
    /// The value is empty, because it is damaged or its master key was given up.
    case lost
  }
}

/// Keys that a request is about.
public enum ClientRange: Hashable, Sendable {
  case key([UInt8])
  case prefix([UInt8])

  var span: KeySpan {
    switch self {
    case .key(let key): KeySpan(key: key)
    case .prefix(let prefix): KeySpan(prefix: prefix)
    }
  }

  var wire: (key: [UInt8], end: [UInt8]) { (span.wireKey, span.wireEnd) }
}

/// Consistency of a read. A linearizable read sees every write that ended before it; a serializable
/// read may see an older state.
public enum ClientConsistency: Hashable, Sendable { case linearizable, serializable }

public struct ClientRangeResult: Hashable, Sendable {
  public var items: [ClientItem]
  public var count: Int64
  /// Revision of the store when it was read.
  public var revision: Int64
  /// Id of the cluster that has answered.
  package var cluster: UInt64
  /// True if a relay has answered while it could not reach the cluster.
  var isStale: Bool = false
}

/// A change of one key, as a watch reports it.
public struct ClientEvent: Hashable, Sendable {
  public enum Kind: Hashable, Sendable { case put, delete }
  public var kind: Kind
  public var key: [UInt8]
  /// New value; empty for a deletion.
  public var value: [UInt8]
  public var modRevision: Int64
  public var previous: [UInt8]?
}

/// All changes that one revision made to the watched keys.
public struct ClientBatch: Hashable, Sendable {
  public var revision: Int64
  public var events: [ClientEvent]
}

/// A transaction that is carried out only if all its fences hold.
public struct ClientTransaction: Hashable, Sendable {
  /// Keys, each with the mod revision that it must still have; 0 if the key must not exist.
  public var fences: [(key: [UInt8], revision: Int64)]
  public var puts: [(key: [UInt8], value: [UInt8])]
  public var deletes: [[UInt8]]
  var deletedRanges: [KeySpan] = []
  var leasedPuts: [StoreTransaction.LeasedPut] = []

  public init(
    fences: [(key: [UInt8], revision: Int64)], puts: [(key: [UInt8], value: [UInt8])],
    deletes: [[UInt8]]
  ) {
    self.fences = fences
    self.puts = puts
    self.deletes = deletes
  }

  public static func == (left: ClientTransaction, right: ClientTransaction) -> Bool {
    left.fences.elementsEqual(right.fences) { $0.key == $1.key && $0.revision == $1.revision }
      && left.deletes == right.deletes
      && left.deletedRanges == right.deletedRanges && left.leasedPuts == right.leasedPuts
      && left.puts.elementsEqual(right.puts) { $0.key == $1.key && $0.value == $1.value }
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(fences.map(\.key))
    hasher.combine(deletes)
  }
}

package struct ClientMember: Hashable, Sendable {
  package var id: UInt64
  package var name: String
  package var peerURLs: [String]
  package var clientURLs: [String]
  /// True if the member receives the log without a vote.
  package var isLearner: Bool
}

/// Role in which a member joins.
package enum ClientMemberRole: Hashable, Sendable { case voter, learner }

package struct ClientStatus: Hashable, Sendable {
  package var member: UInt64
  package var leader: UInt64
  package var revision: Int64
  package var term: UInt64
  package var appliedIndex: UInt64
  package var version: String
  package var databaseBytes: Int64
  package var errors: [String]
}

/// Status that an endpoint reports, or the error if it reports none.
package struct EndpointStatus: Sendable {
  package var endpoint: String
  package var status: Result<ClientStatus, ClientError>
}
