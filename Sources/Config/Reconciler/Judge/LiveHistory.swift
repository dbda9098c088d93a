import Compiler
package import RecordModel
package import Records

/// The changes that were live before a commit, with their values from Git.
package struct LiveHistory {
  /// The step from one state to the next.
  struct Change {
    /// The later state; nil if it is only assumed to have been live.
    let state: SourceTimeline.State?
    let files: LiveFiles
    let earlierFiles: LiveFiles
    let before: KeySpace
    let keys: [KeySpaceDiff.Change]
    /// The earlier commit, if only Git's ancestry says that it was live.
    let assumedParent: CommitID?
  }

  /// The treatment of the time before a source's first record.
  enum Gap { case unknown, fromAncestry }

  /// The one who vouches for the states that have no record.
  enum Origin {
    /// The reconciler presumes that its earlier commits were live.
    case reconciler
    /// A prediction has only Git.
    case git
  }

  private struct Point {
    let files: LiveFiles
    var state: SourceTimeline.State?
    var isAssumed: Bool = false
  }

  /// The number of ancestors that stand in for missing records.
  private static let ancestorLimit: Int = 2_000

  /// The states that count as live although no record has them, latest first.
  private var recent: [LiveFiles] = []
  let timeline: TimelineReader?
  private let latest: CommitID?
  var origin: Origin = .git

  package init(_ timeline: TimelineReader) {
    self.timeline = timeline
    latest = nil
    origin = .reconciler
  }

  /// Assumes that `commit` and its valid ancestors were live. That can be too generous, and the
  /// reconciler has the last word.
  package init(assumingAncestorsOf commit: CommitID?) {
    timeline = nil
    latest = commit
  }

  /// Assumes the same of some live files, and of the rollbacks that led to them.
  package init(assuming files: LiveFiles) {
    self.init(assumingAncestorsOf: files.commit)
    recent = files.stages.dropFirst().reversed()
  }

  /// Counts some files as the latest live ones.
  mutating func add(_ files: LiveFiles) { recent.insert(files, at: 0) }

  /// Visits the last `RollbackSearch.depth` changes, latest first, until `visit` returns false.
  /// Commits that change no key don't count.
  ///
  /// - Parameter mayMatter: false for a recorded state that need not be compiled.
  func forEachChange(
    in files: FileHistory, gap: Gap, mayMatter: (SourceTimeline.State) -> Bool,
    visit: (Change) async throws -> Bool
  ) async throws {
    var later: (point: Point, keys: KeySpace)?
    var left: Int = RollbackSearch.depth
    var previous: Point?
    var isBeforeHead: Bool = recent.last?.isAhead == false
    var age: Int = 0
    var lost: [CommitID] = []
    while left > 0, age < recent.count + SourceTimeline.limit {
      if let commit: CommitID = lost.popLast() {
        previous = Point(files: LiveFiles(commit), isAssumed: true)
      } else {
        previous = try await self.point(age: age, before: previous, gap: gap, in: files.source)
        if gap == .fromAncestry { lost = previous?.state?.lostCommits ?? [] }
        age += 1
      }
      guard let point: Point = previous else { return }
      // Waiting commits follow the head, not the rollbacks that are ahead of it.
      if point.state != nil, isBeforeHead {
        isBeforeHead = point.files.isAhead
        if isBeforeHead { continue }
      }
      var keys: KeySpace?
      if let after = later {
        keys = try await files.keys(of: point.files)
        guard let keys else { continue }
        let change = Change(
          state: after.point.state, files: after.point.files, earlierFiles: point.files,
          before: keys,
          keys: KeySpaceDiff(from: keys, to: after.keys).changes,
          assumedParent: point.isAssumed ? point.files.commit : nil)
        if !change.keys.isEmpty {
          left -= 1
          guard try await visit(change) else { return }
        }
      }
      later = nil
      if let state: SourceTimeline.State = point.state, !mayMatter(state) {
        if state.changesKeys { left -= 1 }
        continue
      }
      if keys == nil { keys = try await files.keys(of: point.files) }
      later = keys.map { (point, $0) }
    }
  }

  /// Returns false if the state before a change can't have been live, because the rules refuse it.
  func wasLive(before change: Change, in files: FileHistory) async throws -> Bool {
    guard let commit = change.assumedParent,
      var admission = try await files.admission(ofPast: commit, excusedBy: .replay)
    else { return true }
    // The waiver may be in a commit that this one merges.
    admission.waive([.prune])
    return admission.verdict.keySpace != nil
  }

  private func point(age: Int, before later: Point?, gap: Gap, in source: any ConfigSource)
    async throws -> Point?
  {
    if age < recent.count { return Point(files: recent[age]) }
    if let timeline {
      if let state: SourceTimeline.State = try await timeline.state(age: age - recent.count) {
        return Point(files: state.files, state: state)
      }
      guard gap == .fromAncestry else { return nil }
    } else if age == recent.count {
      return latest.map { Point(files: LiveFiles($0), isAssumed: true) }
    }
    guard age < Self.ancestorLimit, let commit: CommitID = later?.files.commit,
      try await source.holds(commit)
    else { return nil }
    guard let parent: CommitID = try await source.facts(of: commit).parents.first,
      try await source.sinceAdoption([parent, commit]).first == parent
    else { return nil }
    return Point(files: LiveFiles(parent), isAssumed: true)
  }

  /// Visits the files of the last `RollbackSearch.depth` revisions, latest first, until `visit` returns false.
  func forEachTree(in files: FileHistory, gap: Gap, visit: (SourceTree) throws -> Bool) async throws
  {
    var previous: Point?
    for age in 0...RollbackSearch.depth {
      previous = try await point(age: age, before: previous, gap: gap, in: files.source)
      guard let previous, let tree = try await files.tree(of: previous.files), try visit(tree)
      else { return }
    }
  }

  /// Returns true if each change of a right undoes one of the last `RollbackSearch.depth` revisions.
  func undoesEarlierChanges(_ changes: [AccessDifference], gap: Gap, in files: FileHistory)
    async throws -> Bool
  {
    var pending = Set(changes)
    var later: SourceTree?
    try await forEachTree(in: files, gap: gap) { tree in
      if let newer = later,
        !TreeChange.isSame(
          tree.file(at: Settings.accessFileName), newer.file(at: Settings.accessFileName))
      {
        let (old, new) = try (files.compile(tree), files.compile(newer))
        guard old.keySpace != nil else { return true }
        pending.subtract(
          AccessRights(old.settings.access).differences(from: AccessRights(new.settings.access)))
      }
      later = tree
      return !pending.isEmpty
    }
    return pending.isEmpty
  }
}

extension SourceTimeline.State {
  func mayChange(_ isWanted: (ConfigPath) -> Bool) -> Bool {
    !keys.isComplete
      || keys.listed.contains { isWanted(ConfigPath(key: String(decoding: $0.key, as: UTF8.self))) }
  }
}
