/// The state of a source's current rollout. Every transition is a transaction that is fenced on this record.
///
/// It holds no value of any key, since people who must not see values may read it.
package struct RolloutRecord: Hashable, Sendable, Codable {
  package enum Phase: String, Hashable, Sendable, Codable, CaseIterable {
    case baking
    /// Health is unknown, so the bake does not advance.
    case stalled
    /// The step has baked, and waits for an operator.
    case approval
    /// All steps are done, or were skipped. The commits are applied next.
    case passed
    /// The candidate was withdrawn and `failure.commit` rejected.
    case failed
  }

  /// A commit of the batch.
  package struct Commit: Hashable, Sendable, Codable {
    package var commit: CommitID
    package var subject: String
    package var author: String
    /// The staged folders that it changes, sorted.
    package var folders: [String]
    /// The `RolloutSettings.area` of its other changes, sorted; nil if there are none, or if the commit
    /// is alone in its batch.
    package var otherFolders: [String]?
    /// The operators' approvals so far, in the order of the steps.
    package var approvals: [Approval] = []
    /// All commits that go live in one revision with this one, including itself, oldest first; nil
    /// if it is alone.
    package var group: [CommitID]?

    package var members: [CommitID] { group ?? [commit] }

    package init(commit: CommitID, subject: String, author: String, folders: [String]) {
      self.commit = commit
      self.subject = subject
      self.author = author
      self.folders = folders
    }
  }

  /// An operator's approval of one step of one commit.
  package struct Approval: Hashable, Sendable, Codable {
    package var step: Int
    package var by: String

    package init(step: Int, by: String) {
      self.step = step
      self.by = by
    }
  }

  /// The consumers of a followed prefix that the batch changes.
  package struct Prefix: Hashable, Sendable, Codable {
    package var prefix: String
    package var commit: CommitID
    /// The number of instances that can be canaries.
    package var instances: Int = 0
    /// The number of instances that can't: they are too old, or may not read candidates.
    package var unsupported: Int = 0
    package var selected: Int = 0
    package var accepted: Int = 0
    package var rejected: Int = 0
    /// The number of canaries that a fault has ended, and that have not returned.
    package var lost: Int = 0
    /// The canaries that this step added and that run the candidate, longest first. Only a few are listed.
    package var canaries: [Canary]?
    /// The programs that have had a canary in this step, and so need proof. Nil stands for undeclared consumers other than `exec`.
    package var programs: [ProgramTag?]?
    /// The canary that has run the candidate for this step's whole bake; nil until one has.
    package var provenBy: String?
    /// The value of `elapsedSeconds` at the last setback; nil if there was none in this step.
    package var restartedAt: Int?
    package var faults: FaultRecord?
    /// The first few instances that are left out as visitors; nil if there are none.
    package var visitors: [String]?

    package init(prefix: String, commit: CommitID) {
      self.prefix = prefix
      self.commit = commit
    }
  }

  /// A program that has recently followed a staged prefix.
  package struct Program: Hashable, Sendable, Codable {
    /// The staged prefix.
    package var folder: String
    package var tag: ProgramTag?
    /// Its declared name, or else that of its last instance.
    package var name: String

    package init(folder: String, tag: ProgramTag?, name: String) {
      self.folder = folder
      self.tag = tag
      self.name = name
    }
  }

  /// An instance that runs the candidate.
  package struct Canary: Hashable, Sendable, Codable {
    package var instance: String
    /// The ID of its main process or, if it has only workers, its own, in decimal digits.
    package var process: String
    /// The value of `elapsedSeconds` since which it has been running the candidate.
    package var since: Int

    package init(instance: String, process: String, since: Int) {
      self.instance = instance
      self.process = process
      self.since = since
    }
  }

  /// The cause of a failed rollout.
  package struct Failure: Hashable, Sendable, Codable {
    package enum Signal: String, Hashable, Sendable, Codable, CaseIterable {
      case rejected
      case crashed
      case check
      case inconclusive
      case aborted
    }

    package var commit: CommitID
    package var signal: Signal
    /// The operator who aborted the rollout; nil for other signals.
    package var by: String?

    package init(commit: CommitID, signal: Signal, by: String? = nil) {
      self.commit = commit
      self.signal = signal
      self.by = by
    }
  }

  /// A number that differs for each start of a rollout of this source, also for the same commits.
  package var attempt: Int64
  /// The live commit on which the candidate is laid.
  package var base: CommitID
  /// The source's prefix, in the form of `CommitRecord.prefix`.
  package var prefix: String
  /// See `DelegatedPrefixes`.
  package var delegated: [String]?
  /// The batch, oldest first.
  package var commits: [Commit]
  /// Later commits that were taken out of the batch because they held it up. Their keys stay in the
  /// candidate without canaries, and they get a rollout of their own.
  package var deferred: [Commit]?
  /// The commits that wait behind the batch, oldest first; at most `queueLimit` are listed.
  package var queue: [Commit] = []
  /// The number of all commits that wait behind the batch.
  package var queueLength: Int = 0
  /// The settings that were in force at the start.
  package var settings: RolloutSettings
  package var phase: Phase = .baking
  /// The current step, counted from 1.
  package var step: Int = 1
  /// The part of the bake for which every prefix has had one and the same canary, as last saved.
  package var healthySeconds: Int = 0
  /// Healthy time of the current step, as last saved; nil in records of 1a9946b.
  package var elapsedSeconds: Int?
  /// Healthy time that the current step needs: its `bake`, or the canaries' lease if that is longer.
  package var bakeSeconds: Int = 0
  package var stalledSeconds: Int = 0
  /// The cause of a stall or a failure, on one line.
  package var reason: String?
  package var failure: Failure?
  /// The decision by which an operator passed the rollout early.
  package var skip: RolloutDecision?
  /// The lease of the selections; nil until the first one is written.
  package var lease: Int64?
  package var prefixes: [Prefix] = []
  package var checks: [CheckReading] = []
  /// For checks: some instances of each staged folder from when the rollout began.
  package var baselines: [String: [String]]?
  /// The staged folders that no canary has tried so far, sorted; nil if there are none.
  package var untried: [String]?
  /// The programs of the last seven days that have had no canary so far; nil if there are none.
  package var untriedPrograms: [Program]?
  /// The programs that have had a canary, but no process that started on the candidate; nil if there are none.
  package var unstarted: [Program]?
  /// The `ChangesRecord.clearSecrets` of all commits of the batch: empty if the store encrypts every
  /// secret of the candidate. If it is nil, readers treat each of the candidate's values as a secret.
  package var clearSecrets: [String]?
  /// The keys that the candidate deletes, which an encrypted candidate shows only to those who decrypt it.
  /// It is nil if there are none, or if their names exceed `deletedKeyBytes`.
  package var deletedKeys: [String]?
  /// The number of the candidate's keys, without selections. They were written together with this
  /// record, so their revision is the one that created it.
  package var candidateKeys: Int = 0
  /// The versions of the external secrets in the candidate, by reference; nil if it has none.
  package var secretVersions: [String: String]?
  /// The override with which the rollout was started; the batch is then exempt from freezes.
  package var freezeOverride: CommitRecord.Override?
  /// The override with which the rollout was started without a check of reviews.
  package var reviewOverride: CommitRecord.Override?
  /// The time of the start, in the format of RFC 3339.
  package var startedAt: String

  /// The maximum number of commits in `queue`.
  package static let queueLimit: Int = 50
  /// The maximum size of the names in `deletedKeys`.
  package static let deletedKeyBytes: Int = 16 << 10

  package init(
    attempt: Int64, base: CommitID, prefix: String, commits: [Commit], settings: RolloutSettings,
    startedAt: String
  ) {
    self.attempt = attempt
    self.base = base
    self.prefix = prefix
    self.commits = commits
    self.settings = settings
    self.startedAt = startedAt
  }

  /// The commits of the batch that lack an approval which the current step requires: those that change a staged
  /// folder in the step's scope.
  package var unapproved: [Commit] {
    guard step >= 1, let current = settings.steps.dropFirst(step - 1).first, current.approval else {
      return []
    }
    return commits.filter { commit in
      !commit.approvals.contains { $0.step == step }
        && commit.folders.contains(where: current.concerns)
    }
  }

  /// Returns the commit of the batch that changes a key of the candidate; nil if there is none.
  ///
  /// - Parameter key: a live key, or a folder with its final slash for a type mark.
  package func commit(changing key: [UInt8]) -> Commit? {
    let commits: [Commit] = commits + (deferred ?? [])
    guard commits.count > 1 else { return commits.first }
    let area: String = settings.area(of: key)
    return commits.first { commit in
      (commit.folders + (commit.otherFolders ?? [])).contains { $0.utf8.elementsEqual(area.utf8) }
    }
  }
}

extension RolloutSettings {
  /// Returns the staged folder of a key, or else the folder that directly contains it. Only one commit
  /// of a batch changes each area.
  package func area(of key: [UInt8]) -> String {
    let end: Int = key.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
    return stagedFolder(of: key) ?? String(decoding: key[..<end], as: UTF8.self)
  }
}

/// A batch of commits that would go through the steps of `settings` together.
package struct PlannedRollout: Hashable, Sendable, Codable {
  package var commits: [RolloutRecord.Commit]
  package var settings: RolloutSettings

  package init(commits: [RolloutRecord.Commit], settings: RolloutSettings) {
    self.commits = commits
    self.settings = settings
  }
}

extension ReservedKeys {
  /// Returns the key of a source's `RolloutRecord`. It is no `RecordKey`.
  package static func rollout(of name: String) -> String { source(name) + "rollout" }

  /// Returns the key that keeps a failed `RolloutRecord` from the start of the next rollout until its hold ends.
  package static func failedRollout(of name: String) -> String { source(name) + "rollout-failed" }

  /// Returns the key of a source's `RolloutDecision`.
  package static func decision(of name: String) -> String { source(name) + "decision" }
}
