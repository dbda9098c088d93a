import RecordModel
import Records

extension StateReader {
  /// Returns the users and roles; nil if the revision of the permissions is still `revision`.
  func access(unlessAt revision: UInt64? = nil) async throws -> StoredAccess? {
    try await ReconcileError.wrapping { try await target.access(unlessAt: revision) }
  }

  /// Returns the users and roles that a change of the policy concerns.
  ///
  /// While nobody else changes permissions, the roles of access.yaml are as the policy says, so they
  /// need not be read.
  ///
  /// - Parameter changed: the roles that differ between the two policies.
  /// - Returns: nil if all users and roles must be read.
  /// - Complexity: one request per new role and per user whose permissions may change.
  func access(
    concerning changed: [String], from applied: AppliedAccess, to desired: AccessPolicy
  ) async throws -> StoredAccess? {
    guard let matched = applied.matchedRevision, let former = applied.policy else { return nil }
    var users: Set<ExactText> = []
    for role in changed {
      let before: Set<ExactText> = Set(former.members[role] ?? [])
      let after: [ExactText] = desired.members[role] ?? []
      let keepsGrants: Bool = former.roles[role] == desired.roles[role]
      users.formUnion(keepsGrants ? before.symmetricDifference(after) : before.union(after))
    }
    let added: [String] = changed.filter { former.roles[$0] == nil }
    var stored: StoredAccess = try await access(ofRoles: added, users: users.sorted())
    // The members of a role that somebody else has created can only be found among all users.
    guard stored.revision == matched, added.allSatisfy({ stored.roles[$0] == nil }) else {
      return nil
    }
    let foreign: [String] = stored.members.keys
      .filter { former.roles[$0] == nil && stored.roles[$0] == nil }.sorted()
    if !foreign.isEmpty {
      let others: StoredAccess = try await access(ofRoles: foreign, users: [])
      guard others.revision == matched else { return nil }
      stored.roles.merge(others.roles) { $1 }
    }
    for role in Set(changed).union(stored.members.keys) where former.roles[role] != nil {
      stored.roles[role] = former.ranges(of: role)
    }
    for role in changed {
      stored.members[role] = Set(former.members[role] ?? [])
      stored.users.formUnion(former.members[role] ?? [])
    }
    return stored
  }

  private func access(ofRoles roles: [String], users: [ExactText]) async throws -> StoredAccess {
    try await ReconcileError.wrapping { try await target.access(ofRoles: roles, users: users) }
  }

  /// Returns the access.yaml that the store follows for a source.
  ///
  /// - Throws: `ReconcileError.record` if a record is corrupt.
  func appliedAccess(of source: String) async throws -> AppliedAccess {
    let keys: (whole: [UInt8], changes: [UInt8]) = AppliedAccess.keys(of: source)
    let items: [StoredItem] = try await target.items(under: keys.whole)
    return try AppliedAccess(
      whole: items.first { $0.key == keys.whole }, changes: items.first { $0.key == keys.changes })
  }

  /// Returns the access.yaml that the store follows after a plan's transaction. Some targets change users
  /// and roles after the keys, and may have been interrupted.
  func appliedAccess(after plan: AccessPlan) async throws -> AppliedAccess {
    let update: AppliedAccess.Update = try plan.update(of: source)
    if let written = update.puts.last, try await target.item(written.key)?.value == written.value {
      return update.result
    }
    return try await appliedAccess(of: source)
  }

  /// Returns one of the roles that another source's access.yaml has made, and that source.
  ///
  /// - Complexity: O(*n*) in sources, if there are roles to look for.
  func owner(ofOneOf roles: Set<String>) async throws -> (role: String, source: String)? {
    guard !roles.isEmpty else { return nil }
    return try await policies().lazy.filter { $0.source != source }.compactMap { other in
      roles.intersection(other.policy.roles.keys).min().map { ($0, other.source) }
    }.first
  }

  /// Returns the applied access.yaml of every source that has one.
  func policies() async throws -> [(source: String, policy: AccessPolicy)] {
    var found: [(source: String, policy: AccessPolicy)] = []
    for name in try await records.sources() {
      do {
        if let policy: AccessPolicy = try await appliedAccess(of: name).policy {
          found.append((name, policy))
        }
      } catch ReconcileError.record {
        // A corrupt record stops only that source's reconciler.
      }
    }
    return found
  }
}
