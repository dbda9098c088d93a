import Compiler
import RecordModel

extension SourceRun {
  /// Plans the changes of users and roles that a commit brings.
  ///
  /// - Returns: nil if the store follows this access.yaml already.
  /// - Throws: `ReconcileError`.
  func planAccess(_ desired: AccessPolicy?) async throws -> AccessPlan? {
    guard desired != actual.access else { return nil }
    let wanted: AccessPolicy = desired ?? AccessPolicy()
    let changed: [String] = wanted.roles(differingFrom: actual.access)
    let stored: StoredAccess
    do {
      if let part = try await reader.access(
        concerning: changed, from: actual.appliedAccess, to: wanted)
      {
        if report.applied == 0 { try options.checkAccess(part) }
        return AccessPlan(from: part, after: actual.appliedAccess, to: desired, roles: changed)
      }
      stored = try await reader.access() ?? StoredAccess()
    } catch ReconcileError.target(let failure)
      where failure.cause == .rootRequired && options.plansAhead
    {
      // A plan can be made by a user who may not see the others, as in CI.
      stored = StoredAccess(following: actual.access)
    }
    if report.applied == 0 { try options.checkAccess(stored) }
    return AccessPlan(from: stored, after: actual.appliedAccess, to: desired)
  }

  /// Returns the finding that refuses the plan; nil if there is none.
  ///
  /// - Throws: `ReconcileError.fenced` if another reconciler has moved the head. Then it has changed the
  ///   roles, too, and they are no longer those of the access.yaml that this run knows.
  func refusal(of plan: AccessPlan, in settings: Settings) async throws -> Diagnostic? {
    let new = Set((settings.access ?? AccessPolicy()).roles.keys)
      .subtracting((actual.access ?? AccessPolicy()).roles.keys)
    var finding = plan.takeover(after: actual.access, in: settings)
    if let (role, other) = try await reader.owner(ofOneOf: new) {
      finding = Diagnostic(
        .configInvalid, at: settings.place(ofRole: role),
        "the role '\(role)' belongs to the source '\(other)'",
        hint: "use a different role name")
    }
    guard let finding else { return nil }
    let head = try await reader.head()
    guard head?.revision ?? 0 == actual.headRevision else {
      throw ReconcileError.fenced(source: actual.source)
    }
    return finding
  }

  /// Returns true if users or roles have changed since they were last compared with access.yaml.
  func hasAccessMoved() async throws -> Bool {
    guard actual.access != nil, let known = actual.soundAccess else { return false }
    do {
      return try await reader.access(unlessAt: known) != nil
    } catch ReconcileError.target(let failure) where failure.cause == .rootRequired {
      // The reconciler has lost the role root, and goes on with the keys.
      return false
    }
  }

  /// Compares the users and roles with the access.yaml of the store's commit, and restores them if the
  /// options say so. A change that was interrupted is finished in any case.
  func correctAccess(
    _ policy: AccessPolicy?, of head: CommitID, _ report: inout DriftReport
  ) async throws {
    guard policy != nil || actual.access != nil else { return }
    let isUnfinished = policy != actual.access
    let matched: UInt64? = isUnfinished ? nil : actual.appliedAccess.matchedRevision
    let stored: StoredAccess
    do {
      guard let changed = try await reader.access(unlessAt: matched) else {
        actual.soundAccess = matched
        return
      }
      stored = changed
    } catch ReconcileError.target(let failure) where failure.cause == .rootRequired && !isUnfinished
    {
      // Without the role root, a reconciler applies keys, and can't tell whether roles were changed.
      return
    }
    let plan = AccessPlan(from: stored, after: actual.appliedAccess, to: policy)
    guard isUnfinished || !plan.changes.isEmpty else {
      if !plan.withholdsRoles { actual.appliedAccess.matchedRevision = stored.revision }
      actual.soundAccess = stored.revision
      return
    }
    if !isUnfinished, plan.onlyGrantsMirrors { return try await grantMirrors(plan) }
    let record = ConfigPath(escaped: ReservedKeys.access(of: actual.source))
    let drift = [DriftedKey(path: record, revision: nil)]
    report.access = plan.differences
    guard isUnfinished || options.drift == .correct else {
      report.reported += drift
      actual.soundAccess = stored.revision
      return
    }
    if self.report.applied == 0 { try options.checkAccess(stored) }
    // Rights are put back each time, however often somebody changes them: else a few changes would keep
    // a later one in force.
    report.revisions.append(try await putBack(drift, Correction(access: plan), of: head))
    report.corrected += drift
    report.restoredAccess = plan.changes.map(\.text)
    actual.appliedAccess = try await reader.appliedAccess(after: plan)
  }
}

extension ReconcileOptions {
  /// Compares the revision of the permissions with that of the plan which is applied.
  ///
  /// - Throws: `ReconcileError.stale` if users or roles have changed since the plan was made.
  func checkAccess(_ stored: StoredAccess) throws(ReconcileError) {
    guard let expectedAccess, expectedAccess != stored.revision else { return }
    throw .stale("users or roles have changed since it was created")
  }
}
