import RecordModel

/// Compares the store's users and roles with access.yaml.
struct AccessSync {
  let inputs: RunInputs
  let store: SourceStore

  /// Plans the changes of users and roles that a commit brings.
  ///
  /// - Returns: nil if the store follows this access.yaml already.
  /// - Throws: `ReconcileError`.
  func planAccess(_ desired: AccessPolicy?) async throws -> AccessPlan? {
    guard desired != store.actual.access, !inputs.scope.ignoresAccess else { return nil }
    let wanted: AccessPolicy = desired ?? AccessPolicy()
    let changed: [String] = wanted.roles(differingFrom: store.actual.access)
    let stored: StoredAccess
    do {
      if let part = try await store.reader.access(
        concerning: changed, from: store.actual.appliedAccess, to: wanted)
      {
        try checkRevision(of: part)
        return AccessPlan(
          from: part, after: store.actual.appliedAccess, to: desired, roles: changed)
      }
      stored = try await store.reader.access() ?? StoredAccess()
    } catch ReconcileError.target(let failure)
      where failure.cause == .rootRequired && inputs.options.plansAhead
    {
      // A plan can be made by a user who may not see the others, as in CI.
      stored = StoredAccess(following: store.actual.access)
    }
    try checkRevision(of: stored)
    return AccessPlan(from: stored, after: store.actual.appliedAccess, to: desired)
  }

  /// Returns the finding that refuses the plan; nil if there is none.
  ///
  /// - Throws: `ReconcileError.fenced` if another reconciler has moved the head. Then it has changed the
  ///   roles, too, and they are no longer those of the access.yaml that this run knows.
  func refusal(of plan: AccessPlan, at place: (_ role: String) -> SourceSpan) async throws
    -> Diagnostic?
  {
    let new = Set((plan.policy ?? AccessPolicy()).roles.keys)
      .subtracting((store.actual.access ?? AccessPolicy()).roles.keys)
    var finding = plan.takeover(at: place)
    if let (role, other) = try await store.reader.owner(ofOneOf: new) {
      finding = Diagnostic(
        .configInvalid, at: place(role),
        "the role '\(role)' belongs to the source '\(other)'",
        hint: "use a different role name")
    }
    guard let finding else { return nil }
    let head = try await store.reader.head()
    guard head?.revision ?? 0 == store.actual.headRevision else {
      throw ReconcileError.fenced(source: store.actual.source)
    }
    return finding
  }

  /// Adds the missing grants on type marks and candidates. That is neither reported nor recorded as drift.
  func grantMirrors(_ plan: AccessPlan) async throws {
    guard !inputs.options.plansAhead else { return }
    var transaction = StoreTransaction(fences: store.actual.fences)
    transaction.access = try plan.edit(of: store.actual.source)
    // If another client has changed permissions meanwhile, the next comparison retries.
    guard try await store.target.send(transaction) != .fenced else { return }
    store.actual.appliedAccess = try await store.reader.appliedAccess(after: plan)
    store.actual.soundAccess = store.actual.appliedAccess.matchedRevision
  }

  /// Returns true if users or roles have changed since they were last compared with access.yaml.
  func hasAccessMoved() async throws -> Bool {
    guard store.actual.access != nil, let known = store.actual.soundAccess else { return false }
    do {
      return try await store.reader.access(unlessAt: known) != nil
    } catch ReconcileError.target(let failure) where failure.cause == .rootRequired {
      // The reconciler has lost the role root, and goes on with the keys.
      return false
    }
  }

  /// Compares the revision of the permissions with that of the plan which is applied.
  ///
  /// - Throws: `ReconcileError.stale` if users or roles have changed since the plan was made.
  func checkRevision(of stored: StoredAccess) throws(ReconcileError) {
    guard !store.hasApplied, let expected = inputs.options.expectedAccess,
      expected != stored.revision
    else { return }
    throw .stale("users or roles have changed since it was created")
  }
}
