import Compiler
import HostSystem
import RecordModel

/// Validates the waiting commits in order, and derives a `RolloutQueue` from the results. It writes nothing.
final class QueueBuilder {
  let host: any GateHost
  let memory: GateMemory
  private let records: GateRecords
  let window: RevertWindow
  /// The queued commits that turned out to be invalid when their turn came.
  var refused: [CommitID: [Diagnostic]] = [:]
  /// This run's verdicts on valid commits, which spare a second compilation.
  var verdicts: [GateMemory.Pair: CommitJudge.Verdict] = [:]
  /// The time spent on validation.
  var compileTime: Duration = .zero
  private(set) var missing = MissingRollback()
  /// For each commit that failed a rollout as part of a later one, that later commit.
  private var failedWith: [CommitID: CommitID] = [:]

  init(host: any GateHost, memory: GateMemory, records: GateRecords) {
    self.host = host
    self.memory = memory
    self.records = records
    window = RevertWindow(host: host, memory: memory)
  }

  /// Derives the queue from the commits of a backlog, and fills in what it learns about them.
  func makeQueue(of backlog: inout Backlog, under settings: RolloutSettings, after files: LiveFiles)
    async throws -> RolloutQueue
  {
    memory.enter(files)
    failedWith = [:]
    for commit in backlog.commits {
      for member in host.actual.rejections[commit.id]?.includes ?? [] {
        failedWith[member] = commit.id
      }
    }
    let live: PublishedState =
      backlog.commits.isEmpty && !files.isAhead
      ? PublishedState(.empty, Settings()) : try await liveState(of: files)
    var queue = RolloutQueue(
      settings: settings, head: files.commit, live: live, foreign: host.actual.ownership.foreign)
    var judge: CommitJudge = host.makeJudge()
    var used: Set<GateMemory.Pair> = []
    var left: Int = QueueLimits.lookahead
    let provenCount: Int = backlog.provenCount
    for index in backlog.commits.indices {
      let commit: CommitID = backlog.commits[index].id
      try Task.checkCancellation()
      Watchdog.noteProgress()
      used.insert(GateMemory.Pair(commit: commit, base: queue.base))
      do {
        if !missing.isEmpty, try await descends(commit, fromRollbacksOf: files) {
          missing = MissingRollback()
        }
        try await add(&backlog.commits[index], isProven: index < provenCount, to: &queue, by: judge)
      } catch
        where queue.entries.count >= max(1, records.rollout?.commits.count ?? 0) && missing.isEmpty
        && index >= backlog.catchUpCount
      {
        // A commit that can't be validated must not hold up earlier ones. It fails the run when it is first.
        try Task.checkCancellation()
        if case .stale? = error as? ReconcileError { throw error }
        queue.isComplete = false
        break
      }
      guard queue.base == commit else { continue }
      judge.live.add(commit)
      // The commits that have to share the next revision are not limited.
      if missing.isEmpty, index >= backlog.catchUpCount,
        queue.entries.last?.changes.isEmpty == false
      {
        left -= 1
      }
      queue.isComplete = left > 0 || index == backlog.commits.count - 1
      if !queue.isComplete { break }
    }
    if queue.isComplete {
      memory.examinations = memory.examinations.filter { used.contains($0.key) }
    }
    return queue
  }

  private func descends(_ commit: CommitID, fromRollbacksOf files: LiveFiles) async throws -> Bool {
    for rollback in files.rollbacks {
      guard let revert: CommitID = rollback.commit,
        try await host.source.isAncestor(revert, of: commit)
      else { return false }
    }
    return true
  }

  /// Returns true if an entry has staged changes that a refused commit before it made.
  func carriesRefusedChanges(_ entry: RolloutQueue.Entry) async throws -> Bool {
    guard let parent = entry.facts.parents.first, parent != entry.base, !entry.staged.isEmpty else {
      return false
    }
    guard try await host.source.holds(parent), let before = try await host.compileState(of: parent)
    else {
      return true
    }
    return entry.staged.contains { before.agrees(with: entry.state, on: $0) }
  }

  /// Leaves out a service that waits for its first keys, since it can't be a canary. A prefix stays
  /// staged if its consumers exit during the rollout.
  private func followedPrefixes(under prefix: ConfigPath) async throws -> Set<String> {
    var items: [StoredItem] = []
    do {
      items = try await host.target.items(
        under: Array(ReservedKeys.consumers(of: prefix.inside).utf8))
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      // Staging is the safe assumption, and the rollout then reports the missing permission.
      return [prefix.inside]
    }
    let running: [ConsumerRecord] = ConsumerRecord.all(
      in: items.map { ($0.key, $0.value, $0.lease) })
    return Set(
      running.filter { $0.accepted != nil }.map(\.prefix)
        + (records.rollout?.commits.flatMap(\.folders) ?? []))
  }

  /// Returns the live state, and notes which of its rollbacks the head lacks.
  private func liveState(of files: LiveFiles) async throws -> PublishedState {
    let live: PublishedState? =
      host.directoryMismatch == nil ? try await window.state(of: files) : nil
    missing = MissingRollback()
    if files.isAhead {
      missing = MissingRollback(
        head: try await window.state(of: LiveFiles(files.commit))?.keys, live: live?.keys,
        except: host.actual.delegated)
    }
    return live ?? PublishedState(guessedFrom: host.actual)
  }

  private func add(
    _ commit: inout Backlog.Commit, isProven: Bool, to queue: inout RolloutQueue,
    by judge: CommitJudge
  ) async throws {
    let facts: CommitFacts = try await host.summary(of: commit.id, by: judge).facts
    let rejection: RejectionRecord? = host.actual.rejections[commit.id]
    if rejection == nil, let lead: CommitID = failedWith[commit.id] {
      let error = Diagnostic(
        .rolloutHeld, at: SourceSpan(file: Settings.fileName),
        "the commit was staged together with \(lead.short), and their rollout has failed",
        hint: "revert or fix the changes, or run 'configsync rollout retry --reason TEXT'")
      queue.add(invalid: facts, [error])
      commit.standing = .refused
      return
    }
    switch try await examination(of: facts, isRejected: rejection != nil, in: queue, by: judge) {
    case .compiled(let state):
      if let rejection { queue.add(rejected: facts, rejection, state) }
      commit.standing = .rejected
    case .invalid(let diagnostics, _, let revertKeys):
      queue.add(invalid: facts, diagnostics)
      commit.standing = .refused
      commit.keys = revertKeys
      commit.lacksSecret = diagnostics.contains { $0.code == .secretUnopened }
    case .valid(let proposal):
      if queue.followed == nil, queue.createsPrefix(proposal) {
        queue.followed = try await followedPrefixes(under: queue.live.prefix)
      }
      var entry: RolloutQueue.Entry = queue.entry(for: facts, proposal)
      entry.isWayBack = isProven ? true : try await window.admits(entry, in: queue)
      if !entry.isWayBack { try await openAbortedSecrets(in: &entry, &queue) }
      queue.add(entry)
      commit.standing = queue.base == commit.id ? .valid : .refused
      commit.keys = proposal.keys
      missing.note(storedSecrets: proposal.storedSecrets, in: proposal.keys)

    }
    if let keys: KeySpace = commit.keys { missing.advance(to: keys) }
    commit.includesRollbacks =
      try await includesRestoredRules(commit.id) && missing.isEmpty
      || host.actual.mode == .overridden
  }

  /// A manual fix before a revert has its keys, but would bring back the permissions that it undid.
  private func includesRestoredRules(_ commit: CommitID) async throws -> Bool {
    let reverts: [CommitID] = (host.actual.liveFiles?.rollbacks ?? []).filter {
      $0.restoresRules == true
    }.compactMap(\.commit)
    for revert in reverts where try await !host.source.isAncestor(revert, of: commit) {
      return false
    }
    return true
  }

  /// Decrypts the aborted secrets whose ciphertext an entry changes, since their values may be the same.
  private func openAbortedSecrets(in entry: inout RolloutQueue.Entry, _ queue: inout RolloutQueue)
    async throws
  {
    for (index, hold) in queue.holds.enumerated() where hold.rejection.isByOperator {
      var paths: Set<ConfigPath> = []
      for case .key(let path) in hold.subjects
      where hold.state.keys[path]?.secret != nil
        && !entry.state.agrees(with: hold.state, on: .key(path))
      {
        paths.insert(path)
      }
      guard !paths.isEmpty else { continue }
      if !paths.isSubset(of: hold.state.plaintexts.keys) {
        queue.note(plaintexts: try await plaintexts(of: paths, in: hold.commit), ofHold: index)
      }
      entry.state.plaintexts.merge(try await plaintexts(of: paths, in: entry.commit)) { $1 }
    }
  }

  private func plaintexts(of paths: Set<ConfigPath>, in commit: CommitID) async throws
    -> [ConfigPath: Plaintext]
  {
    try await host.openSecrets(of: commit).values.filter {
      paths.contains($0.key)
    }
  }
}
