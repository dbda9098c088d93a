import RecordModel
import Records

/// The access.yaml that the store follows, as its two records describe it.
///
/// The record `access` has a whole policy. The record `access-changes` has the roles that differ from it,
/// so that a small change of a large policy is a small write.
struct AppliedAccess: Sendable {
  /// The content of `access-changes`.
  struct Changes: Hashable, Sendable, Codable {
    /// The revision of the permissions at which users and roles matched the policy.
    var authRevision: UInt64
    /// The roles that were added or changed, each with all its grants and members.
    var replaced: AccessPolicy = AccessPolicy()
    /// The roles that were removed, sorted.
    var removed: [String] = []
    /// Nil if the record predates the grants on candidates, so that the roles must be compared again.
    var candidateGrants: Bool? = true
  }

  /// A policy with at most this many roles, grants and members is always written whole.
  static let smallPolicyEntries: Int = 300
  private static let changesSuffix: String = "-changes"

  /// The policy; nil without access.yaml.
  private(set) var policy: AccessPolicy?
  /// The policy in the record `access`.
  private var base: AccessPolicy?
  /// A revision of the permissions at which users and roles are known to match the policy.
  var matchedRevision: UInt64?

  init() {}

  /// - Throws: `ReconcileError.record` if a record is corrupt.
  init(whole: StoredItem?, changes: StoredItem?) throws(ReconcileError) {
    guard let whole else { return }
    var current: AccessPolicy = try StoredRecord(whole).decodedValue()
    base = current
    // A stored policy that is newer than the changes supersedes them.
    if let changes, changes.modRevision >= whole.modRevision {
      let found: Changes = try StoredRecord(changes).decodedValue()
      for role in found.removed + found.replaced.roles.keys {
        current.roles[role] = found.replaced.roles[role]
        current.members[role] = found.replaced.members[role]
      }
      matchedRevision = found.candidateGrants == true ? found.authRevision : nil
    }
    policy = current
  }

  /// Returns the keys of a source's two records. The first is a prefix of the second.
  static func keys(of source: String) -> (whole: [UInt8], changes: [UInt8]) {
    let whole: String = ReservedKeys.access(of: source)
    return (Array(whole.utf8), Array((whole + changesSuffix).utf8))
  }

  /// Returns the source whose record `access-changes` has this key; nil for any other key.
  static func source(ofChangesKey key: [UInt8]) -> String? {
    RecordKey(key.dropLast(changesSuffix.utf8.count)).flatMap {
      keys(of: $0.source).changes == key ? $0.source : nil
    }
  }

  /// The writes that record another policy, and the state after them.
  struct Update: Sendable {
    var puts: [(key: [UInt8], value: [UInt8])] = []
    var deletes: [[UInt8]] = []
    var result: AppliedAccess = AppliedAccess()
  }

  /// Returns the writes that record `desired` as the policy of a source.
  ///
  /// - Parameter authRevision: the revision of the permissions once users and roles match `desired`.
  /// - Complexity: O(√*n*) entries written on average, for a change of one small role among *n* entries.
  func update(to desired: AccessPolicy?, of source: String, at authRevision: UInt64) throws
    -> Update
  {
    let keys: (whole: [UInt8], changes: [UInt8]) = AppliedAccess.keys(of: source)
    guard let desired else { return Update(deletes: [keys.whole, keys.changes]) }
    var update: Update = Update(result: self)
    update.result.policy = desired
    update.result.matchedRevision = authRevision
    var changes: Changes = Changes(authRevision: authRevision)
    for role in desired.roles(differingFrom: base) {
      changes.replaced.roles[role] = desired.roles[role]
      changes.replaced.members[role] = desired.members[role]
      if desired.roles[role] == nil { changes.removed.append(role) }
    }
    // Each commit writes all changes so far. Starting over at 2√n of them minimizes the average.
    let changed: Int = changes.replaced.entryCount + changes.removed.count
    let all: Int = desired.entryCount
    if base == nil || all <= AppliedAccess.smallPolicyEntries || changed * changed > 4 * all {
      changes = Changes(authRevision: authRevision)
      update.result.base = desired
      update.puts.append((keys.whole, try ReservedKeys.encode(desired)))
    }
    update.puts.append((keys.changes, try ReservedKeys.encode(changes)))
    return update
  }
}

extension AccessPolicy {
  /// Returns the roles whose grants or members are not the same in both policies, sorted.
  func roles(differingFrom other: AccessPolicy?) -> [String] {
    let other: AccessPolicy = other ?? AccessPolicy()
    return Set(roles.keys).union(other.roles.keys)
      .filter { roles[$0] != other.roles[$0] || members[$0] != other.members[$0] }.sorted()
  }

  fileprivate var entryCount: Int {
    roles.values.reduce(roles.count) { $0 + $1.count } + members.values.reduce(0) { $0 + $1.count }
  }
}
