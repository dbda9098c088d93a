import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

@testable import Console

/// The commands that write a commit, without their flags and output.
extension Deployment {
  enum Command: CaseIterable, Sendable {
    case set
    case unset
    case seal
    case rollback
    /// An edit in the console, up to its preview.
    case console

    /// The value that the command gives a key.
    var value: String? {
      switch self {
      case .set, .console: "new"
      case .unset: nil
      case .seal: Plaintext.redacted
      case .rollback: "old"
      }
    }
  }

  /// A key of production, and the file that defines it.
  struct Target {
    static let shared = Target(key: "/production/api/a", file: "base/api")
    static let own = Target(key: "/production/db/a", file: "production/db")

    let key: String
    let file: String
  }

  /// Returns a function that runs a command. For a rollback, the commit to undo goes live at once.
  ///
  /// The function returns nil for the console, which waits for nothing.
  func prepare(_ command: Command, on target: Target, isNarrowed: Bool = false) async throws
    -> () async throws -> DeliveryOutcome?
  {
    let value: KeyRequest.Value
    switch command {
    case .rollback:
      let commit: CommitID = try await ship([target.file], "harmful")
      return { try await self.rollBack(.init(.undo(.name(commit.text))), isNarrowed: isNarrowed) }
    case .set, .console: value = .text("new")
    case .unset: value = .unset
    case .seal: value = .secret
    }
    var request = KeyRequest(assignments: [KeyRequest.Assignment(key: target.key, value: value)])
    request.scope = target.file == Target.shared.file ? .shared : .document
    request.allowsDeletion = true
    return { [request] in
      guard command == .console else { return try await self.edit(request, isNarrowed: isNarrowed) }
      try await self.preview(request)
      return nil
    }
  }

  func rollBack(
    _ request: RollbackRequest, isNarrowed: Bool = false, waiting: Delivery.Waiting = .untilLive
  ) async throws
    -> DeliveryOutcome
  {
    var delivery = delivery(of: .rollback, isNarrowed: isNarrowed)
    delivery.waiting = waiting
    let rollback = try await RollbackDelivery(
      request, for: RollbackDelivery.resolve(through: delivery) { _ in request }, through: delivery)
    var decision: RollbackPlanner.Decision = try await rollback.plan { _ in "rollback" }
    for warning in decision.preview.warnings { note(warning) }
    let handover: Handover = try await rollback.publish(&decision) { _ in "rollback" }
    return try await rollback.outcome(of: decision, after: handover)
  }

  func rollBackInEmergency(_ commit: CommitID) async throws {
    let store = production.store
    let rollback = try await EmergencyRollback(
      for: RollbackRequest(.undo(.commit(commit.text))),
      of: production.source(sourceName(of: "production")),
      reading: { store.items(under: $0, at: $1) })
    _ = try await rollback.deliver(
      to: store, by: "ola", reason: "outage", at: "2033-01-01T00:00:00Z")
  }

  func suspendProduction(_ isSuspended: Bool = true, isForced: Bool = false) async throws {
    try await SourceOperator(production.store, clock: .system).setSuspended(
      isSuspended, of: sourceName(of: "production"), by: "ola", reason: "incident",
      isForced: isForced)
  }

  /// - Parameter interruption: runs between the plan and the push.
  func edit(
    _ request: KeyRequest, isNarrowed: Bool = false, interruption: () async throws -> Void = {}
  ) async throws -> DeliveryOutcome {
    let edit = try await EditDelivery(
      request, message: EditMessage(), sealer: Self.seal,
      through: delivery(of: .change, isNarrowed: isNarrowed))
    var plan: EditDelivery.Plan = try await edit.plan()
    for warning in plan.warnings { note(warning) }
    try await interruption()
    let handover: Handover = try await edit.publish(&plan)
    return try await edit.outcome(of: plan, after: handover)
  }

  /// Runs `wait` with no time to spare, so that it reads each cluster once.
  ///
  /// - Returns: false if the commit is still pending.
  @discardableResult
  func wait(
    for commit: CommitID, source: String? = nil, under prefix: String? = nil,
    isNarrowed: Bool = false, hasClone: Bool = true
  ) async throws -> Bool {
    var wait = CommitWait(
      for: commit.text, in: group(isNarrowed: isNarrowed),
      clone: hasClone ? try GitRepository(git.path) : nil, until: .now,
      progress: WaitProgress { [self] in note($0) })
    wait.source = source
    if let prefix { wait.prefix = { prefix } }
    let result: WaitResult = try await wait.run()
    guard try result.confirmedRevision(of: commit.text) != nil else { return false }
    for remark in result.remarks { note(remark) }
    return true
  }

  private func preview(_ request: KeyRequest) async throws {
    let source: StoredSource = try await production.source(sourceName(of: "production"))
    let repository = try GitRepository(origin)
    let order = try Proposal.Order(
      wish: .edit(request, EditMessage()), author: "ada", live: #require(source.status.liveFiles),
      tip: remoteTip(), only: source.status.scope.only)
    let proposal: Proposal = try await Proposal(
      order, of: source, in: repository,
      CompileCache().publishing(only: order.only)
    )
    #expect(proposal.changed.map(\.text).contains(request.assignments[0].key))
    for warning in proposal.warnings { note(warning) }
  }

  private static func seal(file: EditableFile, path: [String], _: SourceTree, _: SecretType?)
    -> SealedValue
  {
    SealedValue(
      .string, file.binding(.value, at: path),
      [.init(keyID: 1, wrappedKey: Array(repeating: 0, count: 80))]
    ) { _ in Array(repeating: 0, count: 48) }
  }
}

/// Returns the exit code of a command that returns true once it has succeeded; nil if it is still waiting.
func exitCode(of command: () async throws -> Bool) async throws -> Int? {
  do {
    return try await command() ? 0 : nil
  } catch let error as OperationError {
    return error.kind == .refused ? 1 : 2
  }
}
