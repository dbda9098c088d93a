import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

@testable import Reconciler

/// Tests that a change of access.yaml costs what it changes, and has the result of a full comparison.
struct AccessCostTests {
  /// A store that returns no more users and roles than it is asked for, and counts them.
  private final class CountingTarget: ConfigTarget {
    let model: ModelTarget = ModelTarget()
    let reads: Mutex<Int> = Mutex(0)

    func items(under prefix: [UInt8]) throws -> [StoredItem] { try model.items(under: prefix) }
    func item(_ key: [UInt8]) throws -> StoredItem? { try model.item(key) }
    func commit(_ change: StoreTransaction) throws -> CommitOutcome { try model.commit(change) }
    func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void) {}

    func access(unlessAt revision: UInt64?) throws -> StoredAccess? {
      let all: StoredAccess? = try model.access(unlessAt: revision)
      reads.withLock { $0 += (all?.roles.count ?? 0) + (all?.users.count ?? 0) }
      return all
    }

    func access(ofRoles roles: [String], users: [ExactText]) -> StoredAccess {
      var part: StoredAccess = model.state.withLock(\.access)
      part.roles = part.roles.filter { roles.contains($0.key) }
      part.users.formIntersection(users)
      part.members = part.members.mapValues { $0.intersection(users) }.filter { !$0.value.isEmpty }
      reads.withLock { $0 += roles.count + users.count }
      return part
    }
  }

  private struct Role {
    var prefix: Int
    var members: Set<Int>
  }

  private func file(_ roles: [Int: Role]) -> [String: String] {
    let sorted: [(key: Int, value: Role)] = roles.sorted { $0.key < $1.key }
    let grants: [String] = sorted.map { "  r\($0): [{prefix: /p\($1.prefix)/, access: read}]\n" }
    let bindings: [String] = sorted.filter { !$0.value.members.isEmpty }.map { name, role in
      "  - {role: r\(name), identities: \(role.members.sorted().map { "u\($0)" })}\n"
    }
    let text: String =
      "apiVersion: configsync/v1\nroles:\n" + grants.joined() + "bindings:\n" + bindings.joined()
    return ["a.yaml": "x: 1\n", "access.yaml": text]
  }

  private func run(_ source: ScriptedSource, on target: some ConfigTarget) async throws
    -> [AccessDifference]
  {
    var found: [AccessDifference] = []
    let report: ReconcileReport = try await SourceReconciler(
      source: source, target: target, clock: fixedClock()
    ).run(ReconcileOptions()) { _ in
    } finished: { _, result in
      if case .applied(_, let plan) = result { found = plan.access }
    }
    #expect(report.applied == 1)
    return found
  }

  @Test func smallChangesOfALargePolicyAreCheapAndExact() async throws {
    var random: SeededRandomNumbers = SeededRandomNumbers(seed: 34)
    var roles: [Int: Role] = [:]
    for name in 0..<120 { roles[name] = Role(prefix: name % 7, members: [name]) }
    var source: ScriptedSource = ScriptedSource()
    let target: CountingTarget = CountingTarget()
    let manual: [AccessChange] = [
      .addUser("u1"), .addRole("manual"), .giveRole("manual", to: "u1"),
      .grant(KeySpan(prefix: "/p2/".utf8), .readwrite, to: "manual"),
    ]
    target.model.state.withLock { for change in manual { $0.access.apply(change) } }
    _ = source.commit(file(roles))
    _ = try await run(source, on: target)
    var wholeWrites: Int = 0
    for _ in 0..<40 {
      let name: Int = Int.random(in: 110..<130, using: &random)
      let user: Int = [1, 2, 200 + name].randomElement(using: &random) ?? 1
      switch (roles[name], Int.random(in: 0..<3, using: &random)) {
      case (nil, _): roles[name] = Role(prefix: 2, members: [user])
      case (_, 0): roles[name] = nil
      case (_, 1): roles[name]?.prefix += 1
      default: roles[name]?.members.formSymmetricDifference([user])
      }
      _ = source.commit(file(roles))
      let before: StoredAccess = target.model.state.withLock(\.access)
      target.reads.withLock { $0 = 0 }
      let differences: [AccessDifference] = try await run(source, on: target)
      let after: StoredAccess = target.model.state.withLock(\.access)
      #expect(target.reads.withLock { $0 } <= 6)
      #expect(differences == after.differences(from: before))
      #expect(after.roles.keys.sorted() == (roles.keys.map { "r\($0)" } + ["manual"]).sorted())
      let applied: AppliedAccess = try await StateReader(target: target, source: "default")
        .appliedAccess(of: "default")
      #expect(AccessPlan(from: after, after: applied, to: applied.policy).changes.isEmpty)
      let whole: StoredItem? = try target.item(AppliedAccess.keys(of: "default").whole)
      if whole?.modRevision
        == (try await StateReader(target: target, source: "default").head())?.revision
      {
        wholeWrites += 1
      }
    }
    #expect((1...3).contains(wholeWrites))
  }

  /// Release 50f4c3f writes the whole policy and leaves the record of changes behind.
  @Test func aWholePolicySupersedesOlderChanges() throws {
    var policy: AccessPolicy = AccessPolicy()
    policy.roles["kept"] = []
    let whole: [UInt8] = try ReservedKeys.encode(policy)
    let changes: [UInt8] = try ReservedKeys.encode(
      AppliedAccess.Changes(authRevision: 7, removed: ["kept"]))
    func applied(wholeAt revision: Int64) throws -> AppliedAccess {
      try AppliedAccess(
        whole: StoredItem(key: [], value: whole, createRevision: 1, modRevision: revision),
        changes: StoredItem(key: [], value: changes, createRevision: 1, modRevision: 5))
    }
    #expect(try applied(wholeAt: 4).policy == AccessPolicy())
    #expect(try applied(wholeAt: 6).policy == policy && applied(wholeAt: 6).matchedRevision == nil)
  }
}
