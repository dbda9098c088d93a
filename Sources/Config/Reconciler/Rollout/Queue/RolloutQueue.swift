import Compiler
import RecordModel

/// Limits of the commits that wait at the gate.
enum QueueLimits {
  /// Waiting commits with changes that a run validates. Later ones are not examined until the queue is shorter.
  static let lookahead: Int = 500
  /// Commits of one batch, and rejections or refusals in one transaction. etcd allows 128 operations.
  static let batch: Int = 50
  /// Unstaged folders that a commit may change and still share a batch.
  static let otherFolders: Int = 50
  /// Cached validation results. Further commits are validated on every run.
  static let examinations: Int = 5_000
  /// Earlier states of a folder that a way back may restore.
  static let formerStates: Int = 10
  /// Applied commits that are searched for those states. A return to an older state is staged.
  static let history: Int = 2_000
  /// Applied commits that are compiled in the search for one folder. Beyond them, the commit is staged.
  static let historyCompilations: Int = 30
  /// Cached states of applied commits. At the limit, the cache is emptied.
  static let historyStates: Int = 256
}

/// The commits after the live one, as the rollout gate sees them.
///
/// The queue is not stored. Each run derives it from the branch and the rejections, so it survives restarts,
/// and every reconciler derives the same one.
struct RolloutQueue: Sendable {
  /// A valid commit, compared with the one before it in the queue.
  struct Proposal: Sendable {
    /// The commit's keys with the live rollbacks, without which it can't go live.
    var state: PublishedState
    /// The commit's own keys and settings.
    var keys: KeySpace
    var settings: Settings
    var changes: [MarkSubject]
    /// See `CommitJudge.Verdict.revert`.
    var revert: CommitFacts?
    /// True if the commit changes configsync.yaml or access.yaml, which govern the commits after it.
    var endsBatch: Bool = false
    /// The keys with another ciphertext than the live one, whose plaintext the store has already.
    var storedSecrets: Set<ConfigPath> = []
  }

  /// A revision to be: valid commits that are neither rejected nor held.
  struct Entry: Sendable {
    /// The commit by which rollouts and operators know the entry.
    var facts: CommitFacts
    /// All commits, oldest first.
    var members: [CommitFacts]
    var proposal: Proposal
    /// The commit that is live when this one's turn comes.
    var base: CommitID
    var state: PublishedState
    /// The differences from `base`. They include those of the refused commits in between.
    var changes: [MarkSubject]
    /// The changes in staged folders that already have keys or consumers.
    var staged: Set<MarkSubject>
    /// The folders of `staged`, sorted.
    var folders: [ConfigPath]
    var endsBatch: Bool
    /// The error that refuses the commit if it needs a candidate; nil if there is none.
    var exposure: Diagnostic?
    /// True if each of the commit's staged folders is as it is live, or as it recently was.
    var isWayBack: Bool = false
    /// The staged folders that differ from the live ones, sorted.
    var differingFolders: [ConfigPath]

    var commit: CommitID { facts.commit }
    /// The commit that becomes the head.
    var target: CommitFacts { members[members.count - 1] }
  }

  /// The changes of a rejected commit, which no later commit may carry unchanged.
  struct Hold: Sendable {
    var commit: CommitID
    var rejection: RejectionRecord
    var change: SuspectChange
    /// The staged keys that the commit changed, sorted; never empty.
    var subjects: [MarkSubject]

    var state: PublishedState { change.after }

    /// A signal that failed a rollout would fail the next one too, so any change may be the fix. An
    /// operator saw harm that no signal showed, so every value stays suspect.
    func covers(_ later: PublishedState) -> Bool {
      remaining(in: later).count >= (rejection.isByOperator ? 1 : subjects.count)
    }

    func remaining(in later: PublishedState) -> [MarkSubject] {
      subjects.filter {
        rejection.isByOperator
          ? change.isCarried(by: later, in: $0) : later.agrees(with: state, on: $0)
      }
    }
  }

  /// A commit that does not enter the queue.
  struct Refusal: Sendable {
    var facts: CommitFacts
    var diagnostics: [Diagnostic]
  }

  let settings: RolloutSettings
  let head: CommitID
  let live: PublishedState
  /// The keys of other clients under the source's prefix.
  private let foreign: Set<[UInt8]>
  /// The prefixes that running consumers follow; nil until a commit creates a staged prefix.
  var followed: Set<String>?
  private(set) var entries: [Entry] = []
  private(set) var refusals: [Refusal] = []
  /// The holds that are in force after the last commit, oldest first.
  private(set) var holds: [Hold] = []
  /// The place of each commit on the branch.
  private(set) var positions: [CommitID: Int] = [:]
  /// False if the branch has further commits that were not examined.
  var isComplete: Bool = true
  /// The rejection of the staged commits that a later one has reverted; nil if there are none.
  var supersession: Action?
  /// The state of the last commit that compiled, whether or not it entered the queue.
  private var latest: PublishedState
  /// The staged keys in which the last entry differs from the live commit, by folder.
  private var differences: [ConfigPath: Set<MarkSubject>] = [:]

  init(settings: RolloutSettings, head: CommitID, live: PublishedState, foreign: Set<[UInt8]>) {
    self.settings = settings
    self.head = head
    self.live = live
    self.foreign = foreign
    latest = live
  }

  /// False for a source without rollout settings.
  var isStaged: Bool { !settings.folders.isEmpty }

  /// The commit that the next one is validated against.
  var base: CommitID { entries.last?.target.commit ?? head }
  var baseState: PublishedState { entries.last?.state ?? live }

  /// Adds a commit that failed validation.
  mutating func add(invalid facts: CommitFacts, _ diagnostics: [Diagnostic]) {
    reach(facts.commit)
    refusals.append(Refusal(facts: facts, diagnostics: diagnostics))
  }

  /// Adds a rejected commit, which holds the later ones.
  ///
  /// - Parameter state: nil if the commit does not compile.
  mutating func add(
    rejected facts: CommitFacts, _ rejection: RejectionRecord, _ state: PublishedState?
  ) {
    add(invalid: facts, [rejection.finding(of: facts.commit)])
    guard let state else { return }
    holds.removeAll { !$0.covers(state) }
    // A held commit answers only for its own changes. Any other was tried with all that it carries.
    let before: PublishedState = holds.isEmpty ? baseState : latest
    let subjects: [MarkSubject] = state.changes(since: before).filter { subject in
      settings.stagedFolder(of: subject) != nil
    }
    latest = state
    guard !subjects.isEmpty else { return }
    holds.append(
      Hold(
        commit: facts.commit, rejection: rejection,
        change: SuspectChange(before: before, after: state), subjects: subjects))
  }

  mutating func note(plaintexts: [ConfigPath: Plaintext], ofHold index: Int) {
    holds[index].change.after.plaintexts.merge(plaintexts) { $1 }
  }

  /// Returns the entry that a valid commit would get after the commits so far.
  func entry(for facts: CommitFacts, _ proposal: Proposal) -> Entry {
    let byFolder: [ConfigPath: [MarkSubject]] = group(proposal.changes)
    let staged: [ConfigPath: [MarkSubject]] = byFolder.filter { isInUse($0.key, in: baseState) }
    let puts: [ConfigPath] = proposal.changes.compactMap { subject in
      if case .key(let path) = subject, proposal.state.keys[path] != nil { path } else { nil }
    }
    return Entry(
      facts: facts, members: [facts], proposal: proposal, base: base, state: proposal.state,
      changes: proposal.changes,
      staged: Set(staged.values.joined()),
      folders: staged.keys.sorted(), endsBatch: proposal.endsBatch,
      exposure: staged.isEmpty ? nil : proposal.settings.exposure(of: puts, to: baseState.access),
      differingFolders: differences(after: byFolder, to: proposal.state).keys.sorted())
  }

  /// Adds a valid commit, as an entry unless it is held.
  mutating func add(_ entry: Entry) {
    reach(entry.commit)
    latest = entry.state
    holds.removeAll { entry.isWayBack || !$0.covers(entry.state) }
    if let diagnostic = holds.first?.diagnostic(for: entry.state)
      ?? (entry.passesAtOnce ? nil : entry.exposure)
    {
      refusals.append(Refusal(facts: entry.facts, diagnostics: [diagnostic]))
      return
    }
    differences = differences(after: group(entry.changes), to: entry.state)
    entries.append(entry)
  }

  /// Joins the entries that share a revision, and drops those that have none yet.
  ///
  /// - Returns: a commit whose revision can't be staged, and so must be refused.
  mutating func join(into revisions: [[CommitID]]) -> Refusal? {
    var rest: ArraySlice<Entry> = entries[...]
    entries = []
    for revision in revisions {
      let parts = Array(rest.prefix(revision.count))
      rest = rest.dropFirst(revision.count)
      let entry: Entry = parts.count == 1 ? parts[0] : joined(parts)
      if !entry.passesAtOnce, let error: Diagnostic = entry.exposure {
        return Refusal(facts: entry.target, diagnostics: [error])
      }
      entries.append(entry)
    }
    return nil
  }

  /// The entry is known by the last commit that affects its candidate. So a rollback or repair
  /// behind a staged commit neither restarts its rollout nor takes the blame for it.
  private func joined(_ parts: [Entry]) -> Entry {
    let last: Entry = parts[parts.count - 1]
    var lead: Entry?
    var changed: Set<MarkSubject> = []
    for part in parts {
      if !part.staged.isEmpty || !changed.isDisjoint(with: part.changes) { lead = part }
      changed.formUnion(part.changes)
    }
    var net: Proposal = last.proposal
    net.changes = last.state.changes(since: baseState).filter(changed.contains)
    net.endsBatch = parts.contains(where: \.endsBatch)
    var entry: Entry = entry(for: (lead ?? last).facts, net)
    entry.members = parts.map(\.facts)
    entry.isWayBack = (lead ?? last).isWayBack
    entry.differingFolders = last.differingFolders
    return entry
  }

  private mutating func reach(_ commit: CommitID) {
    positions[commit] = positions.count
    holds.removeAll { $0.rejection.retriedFrom == commit }
  }

  /// Returns true if a commit changes a staged prefix that has no live keys.
  func createsPrefix(_ proposal: Proposal) -> Bool {
    group(proposal.changes).keys.contains { !live.hasKeys(in: $0) }
  }

  /// Returns true if a prefix has consumers or keys. Those of other clients count, since a commit may overwrite them.
  private func isInUse(_ folder: ConfigPath, in state: PublishedState) -> Bool {
    if state.hasKeys(in: folder) { return true }
    let start: [UInt8] = Array(folder.inside.utf8)
    return foreign.contains { $0.starts(with: start) || $0.elementsEqual(start.dropLast()) }
      || followed?.contains { $0.utf8.starts(with: start) || start.starts(with: $0.utf8) } == true
  }

  private func group(_ subjects: [MarkSubject]) -> [ConfigPath: [MarkSubject]] {
    var groups: [ConfigPath: [MarkSubject]] = [:]
    for subject in subjects {
      if let folder = settings.stagedFolder(of: subject) {
        groups[folder, default: []].append(subject)
      }
    }
    return groups
  }

  private func differences(
    after changes: [ConfigPath: [MarkSubject]], to state: PublishedState
  ) -> [ConfigPath: Set<MarkSubject>] {
    var result: [ConfigPath: Set<MarkSubject>] = differences
    for (folder, subjects) in changes where isInUse(folder, in: live) {
      let restored: [MarkSubject] = subjects.filter { state.agrees(with: live, on: $0) }
      let differing: Set<MarkSubject> = (result[folder] ?? []).union(subjects).subtracting(restored)
      result[folder] = differing.isEmpty ? nil : differing
    }
    return result
  }
}

extension RolloutQueue.Entry {
  /// True if the commit needs no rollout once it is first in the queue.
  var passesAtOnce: Bool { folders.isEmpty || isWayBack }

  /// The commit as a rollout's record lists it.
  var listed: RolloutRecord.Commit {
    var listed = RolloutRecord.Commit(
      commit: commit, subject: facts.title, author: facts.changeAuthor.name,
      folders: folders.map(\.inside))
    if members.count > 1 { listed.group = members.suffix(QueueLimits.lookahead).map(\.commit) }
    return listed
  }
}

extension RolloutQueue.Hold {
  fileprivate func diagnostic(for later: PublishedState) -> Diagnostic {
    let subjects: [MarkSubject] = remaining(in: later)
    let key: String = String(decoding: subjects[0].liveKey, as: UTF8.self)
    let more: String = subjects.count > 1 ? " (and \(subjects.count - 1) more)" : ""
    return Diagnostic(
      .rolloutHeld, at: SourceSpan(file: Settings.fileName),
      "this commit still contains the change to '\(key)'\(more) from the rejected commit \(commit.short)",
      hint:
        "revert or fix \(commit.short); for a false alarm, run 'configsync rollout retry --reason TEXT'"
    )
  }
}
