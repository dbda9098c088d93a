/// The id of a proposed request, unique in the cluster. The member that proposed the request finds
/// its outcome by this id.
public struct RequestID: Hashable, Sendable {
  public var member: UInt64
  /// A number that the member never uses twice: it counts up from a random number after each start.
  public var number: UInt64
  public init(member: UInt64, number: UInt64) {
    self.member = member
    self.number = number
  }
}

/// The name and the client URLs that a member publishes.
public struct MemberAttributes: Hashable, Sendable {
  public var id: UInt64
  public var name: String
  public var clientURLs: [String]
  public init(id: UInt64, name: String, clientURLs: [String]) {
    self.id = id
    self.name = name
    self.clientURLs = clientURLs
  }
}

/// A change of the members or of their peer URLs. If it changes who is a member or votes, its log
/// entry also carries the resulting `LogMembership`.
public enum MemberChange: Hashable, Sendable {
  /// Adds the founding members. This is the first entry of the log, so that members which join
  /// later know the founders, too.
  case found([Founder])
  case add(id: UInt64, peerURLs: [String])
  case remove(id: UInt64)
  /// Makes a learner a voter.
  case promote(id: UInt64)
  case relocate(id: UInt64, peerURLs: [String])
}

extension MemberChange {
  /// The members that the change adds, with their peer URLs.
  package var added: [Founder] {
    switch self {
    case .found(let founders): founders
    case .add(let id, let urls): [Founder(id: id, peerURLs: urls)]
    case .remove, .promote, .relocate: []
    }
  }
}

/// The id and the peer URLs of a member that is added.
public struct Founder: Hashable, Sendable {
  public var id: UInt64
  public var peerURLs: [String]

  public init(id: UInt64, peerURLs: [String]) {
    self.id = id
    self.peerURLs = peerURLs
  }
}

/// A change of the store, as the log carries it.
public struct Command: Hashable, Sendable {
  public enum Action: Hashable, Sendable {
    case put(PutRequest)
    case delete(DeleteRequest)
    case transaction(Transaction)
    /// A transaction that also changes users and roles. Either all of it takes effect, or nothing.
    case publish(Transaction, AccessEdit)
    case memberAttributes(MemberAttributes)
    case memberChange(MemberChange)
    case lease(LeaseChange)
    /// Makes the revision the oldest one that can be read.
    case compact(Revision)
    case alarm(AlarmChange)
    case auth(AuthChange)
    case integrity(IntegrityChange)
    /// Replaces the keyring by that of the next generation.
    case keyring(StoredKeyring)
  }

  public var request: RequestID
  /// The caller whose permissions are checked when the command is applied.
  public var caller: Caller
  public var action: Action

  public init(request: RequestID, caller: Caller = .cluster, action: Action) {
    self.request = request
    self.caller = caller
    self.action = action
  }
}

/// The outcome of a command, which is the same on every member.
public struct Outcome: Hashable, Sendable {
  public var request: RequestID
  public var result: Result<OperationResult, StoreError>
  /// The store's revision after the command.
  public var revision: Revision
}

extension Outcome {
  /// Creates the outcome of a command that was refused before it was proposed.
  package init(refusing request: RequestID, with error: StoreError, at revision: Revision) {
    self.init(request: request, result: .failure(error), revision: revision)
  }
}
