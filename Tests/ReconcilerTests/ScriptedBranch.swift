import Compiler
import OrderedCollections
import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// A branch, a store and a reconciler that follow the commands of a transcript.
///
/// ```
/// start | FILE: YAML | ...          a new source, whose commit "first" is live
/// commit NAME [TITLE] | FILE: YAML  a commit. FILE has no extension, and "settings" is configsync.yaml
/// switch NAME                       continues the history from this commit
/// merge NAME SIDE [TITLE] | ...     a merge of SIDE, with the files that it changes
/// run                               prints each revision and refusal, and the reason to wait
/// freeze, thaw                      enters or leaves the window "0 0 * * *"
/// pass, fail NAME                   ends the rollout
/// reject NAME, release NAME, suspend, resume, replay, force
/// emergency NAME                    an emergency rollback to the values of this commit
/// backup, restore, wipe             saves, restores or empties the store
/// restart                           replaces the reconciler with one that remembers nothing
/// ```
///
/// In a title, `@NAME` stands for a paragraph that names this commit as `git revert` does.
final class ScriptedBranch {
  private static let day: Int64 = 86_400

  private var source = SharedSource()
  private var target = ModelTarget()
  private var daemon: SourceReconciler?
  private var commits: [String: CommitID] = [:]
  private var files: [String: String] = [:]
  private var backup = ModelTarget.State()
  private let time = GateFixture.Time()

  private var clock: ReconcilerClock {
    ReconcilerClock(now: { [time] in time.seconds.withLock { $0 } }, offset: { _, _ in 0 })
  }

  func run(_ commands: [String]) async throws -> [String] {
    var output: [String] = []
    for command in commands {
      let parts: [Substring] = command.split(separator: " | ")
      let words: [String] = parts[0].split(separator: " ").map(String.init)
      switch words[0] {
      case "start": try await start(with: parts.dropFirst())
      case "commit": try commit(words[1], titled: words.dropFirst(2), edits: parts.dropFirst())
      case "merge":
        try commit(
          words[1], titled: words.dropFirst(3), edits: parts.dropFirst(), merging: id(words[2]))
      case "run": output += try await reconcile()
      default: try await perform(words[0], on: words.dropFirst().first.map(id))
      }
    }
    return output
  }

  private func perform(_ verb: String, on commit: CommitID?) async throws {
    let onCall = SourceOperator(target, clock: clock)
    switch verb {
    case "switch":
      source.change { branch in
        branch.head = commit
        files = commit.flatMap { branch.commits[$0]?.files } ?? [:]
      }
    case "freeze": time.seconds.withLock { $0 += Self.day - $0 % Self.day }
    case "thaw": time.seconds.withLock { $0 += 7_200 }
    case "pass", "fail": try await endRollout(failing: commit)
    case "reject": try await onCall.reject(#require(commit), of: "default", by: "ada", reason: "no")
    case "release":
      #expect(try await onCall.release(#require(commit), of: "default", by: "ada", reason: "ok"))
    case "suspend", "resume", "replay", "force":
      try await onCall.setSuspended(
        verb == "suspend", of: "default", by: "ada", reason: "incident",
        catchUp: verb == "replay" ? .byReplay : .inOneStep, isForced: verb == "force")
    case "emergency": try await rollBackInEmergency(to: #require(commit))
    case "backup": backup = target.state.withLock { $0 }
    case "restore":
      backup.restoredRevision = backup.revision
      target.state.withLock { $0 = backup }
    case "wipe": target.state.withLock { $0 = ModelTarget.State() }
    case "restart": daemon = nil
    default: Issue.record("unknown command '\(verb)'")
    }
  }

  private func id(_ name: String) throws -> CommitID {
    try #require(commits[name], "no commit '\(name)'")
  }

  private func name(_ commit: CommitID) -> String {
    commits.first { $0.value == commit }?.key ?? "?"
  }

  private func start(with edits: ArraySlice<Substring>) async throws {
    source = SharedSource()
    target = ModelTarget()
    daemon = nil
    commits = [:]
    files = ["configsync.yaml": "apiVersion: configsync/v1\n"]
    time.seconds.withLock { $0 = Self.day - 7_200 }
    try commit("first", titled: [], edits: edits)
    _ = try await reconcile()
  }

  private func commit(
    _ name: String, titled words: ArraySlice<String>, edits: ArraySlice<Substring>,
    merging side: CommitID? = nil
  ) throws {
    for edit in edits {
      let file = String(edit.prefix { $0 != ":" })
      let text: String = edit.dropFirst(file.count + 2).replacing("; ", with: "\n") + "\n"
      files[file == "settings" ? "configsync.yaml" : file + ".yaml"] =
        (file == "settings" ? "apiVersion: configsync/v1\n" : "") + text
    }
    let reverted: [CommitID] = try words.filter { $0.hasPrefix("@") }.map {
      try id(String($0.dropFirst()))
    }
    let title: String = words.filter { !$0.hasPrefix("@") }.joined(separator: " ")
    source.change { branch in
      let parents: [CommitID] = [branch.head, side].compactMap(\.self)
      let id: CommitID = branch.commit(files, parents: parents, title.isEmpty ? "Change" : title)
      branch.commits[id]?.body = reverted.first.map { "This reverts commit \($0)." }
      branch.commits[id]?.time = clock.now()
      commits[name] = id
    }
  }

  private func reconcile() async throws -> [String] {
    let reconciler: SourceReconciler =
      daemon ?? SourceReconciler(source: source, target: target, clock: clock)
    daemon = reconciler
    var options = ReconcileOptions(name: "default")
    options.isRepeated = true
    var lines: [(revision: Int64?, commits: [String], text: String)] = []
    var values: [String: String] = target.content
    let report: ReconcileReport = try await reconciler.run(
      options,
      finished: { [self] facts, result in
        switch result {
        case .refused(let errors, _):
          lines.append(
            (nil, [name(facts.commit)], errors.first { $0.severity == .error }?.code.rawValue ?? "")
          )
        case .applied(let revision, _) where lines.last?.revision == revision:
          lines[lines.count - 1].commits.append(name(facts.commit))
        case .applied(let revision, _):
          lines.append(
            (revision, [name(facts.commit)], Self.changes(from: values, to: target.content)))
          values = target.content
        }
      })
    return lines.map {
      "\($0.revision == nil ? "refuse" : "apply") \($0.commits.joined(separator: " + ")): \($0.text)"
    }
      + (values == target.content
        ? [] : ["write " + Self.changes(from: values, to: target.content)])
      + ["wait: " + describe(report)]
  }

  private static func changes(from old: [String: String], to new: [String: String]) -> String {
    let keys: [String] = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
    return keys.isEmpty
      ? "no change"
      : keys.map { "\($0)=\(new[$0]?.replacing("\n", with: "\\n") ?? "(deleted)")" }.joined(
        separator: " ")
  }

  private func describe(_ report: ReconcileReport) -> String {
    switch report.waitReason {
    case .frozen: "frozen"
    case .rollout:
      "rollout of "
        + (report.rollout?.commits.map { name($0.commit) } ?? []).joined(separator: ", ")
    case .held(let commit): "held by " + name(commit)
    case .missingRollback(let commit?): "missing revert " + name(commit)
    default: "\(report.waitReason)"
    }
  }

  private func endRollout(failing commit: CommitID?) async throws {
    let stored: StoredRollout = try #require(await StoredRollout.read(of: "default", from: target))
    var passed: RolloutRecord = stored.record
    passed.phase = .passed
    let failure: RolloutRecord.Failure? = commit.map { .init(commit: $0, signal: .rejected) }
    let transaction: StoreTransaction =
      try failure.map { try stored.failing($0, reason: "bad", time: "t") }
      ?? stored.replacing(with: passed)
    #expect(try target.commit(transaction) != .fenced)
  }

  /// Writes what `EmergencyRollback` does, which this target can't import.
  private func rollBackInEmergency(to commit: CommitID) async throws {
    let actual: ActualState = try await StateReader(target: target, source: "default").read()
    let live: LiveFiles = try #require(actual.liveFiles)
    let time: String = timestamp(secondsSince1970: clock.now())
    var hold = EmergencyHold(
      commit: commit, revision: actual.headRevision - 1, headRevision: actual.headRevision,
      release: .onAgreement)
    hold.files = live.adding(LiveFiles.Rollback(emergencyFrom: live, to: LiveFiles(commit)))
    var suspension = SuspensionRecord(isSuspended: true, by: "ada", reason: "incident", time: time)
    suspension.emergency = hold
    var record = CorrectionRecord(commit: commit, time: time, keys: [])
    record.emergency = EmergencyRecord(
      by: "ada", reason: "incident", revision: hold.revision, keys: [])
    record.files = hold.files
    let keys: KeySpace = try #require(compileValues(source.tree(of: commit)).keySpace)
    let records: [(key: [UInt8], value: [UInt8])] = [
      (Array(ReservedKeys.suspension(of: "default").utf8), try ReservedKeys.encode(suspension)),
      (
        Array(
          (ReservedKeys.corrections(of: "default") + "\(time)-\(target.revision)-emergency").utf8),
        try ReservedKeys.encode(record)
      ),
    ]
    let puts: [(key: [UInt8], value: [UInt8])] = keys.items.map {
      (Array($0.key.text.utf8), $0.value.value)
    }
    _ = try target.commit(StoreTransaction(fences: [], puts: records + puts, deletes: []))
  }
}
