import Compiler
import RecordModel
import Records

/// Publishes the commits that a run has seen, and that have no record of their own.
struct ProgressWriter {
  let inputs: RunInputs
  let store: SourceStore
  let reader: BacklogReader
  let unrelated: UnrelatedCommits

  private var key: String { SourceProgress.key(of: store.actual.source) }

  /// Writes the record if it has changed.
  func write() async throws {
    guard !inputs.options.plansAhead, let live: LiveFiles = store.actual.liveFiles else { return }
    // Another reconciler may have written it in between.
    if store.actual.progress == nil || inputs.options.looksForDrift { try await read() }
    guard let stored = store.actual.progress,
      let waiting: [CommitID] = try await inputs.source.commits(after: live.commit, to: inputs.tip)
    else { return }
    var progress = SourceProgress()
    progress.waiting = try await entries(
      of: waiting.filter { !live.reverts.contains($0) }, on: live)
    progress.outside = try await outsideCommits(
      behind: Set(waiting).subtracting(live.reverts), knowing: stored.record)
    progress.base = live.commit
    progress = try progress.fitting().following(live.commit)
    guard progress != stored.record.following(live.commit) else { return }
    let isEmpty: Bool = progress == SourceProgress()
    var edits = StoreTransaction(
      fences: [.init(key, at: stored.revision)], deletes: isEmpty ? [Array(key.utf8)] : [])
    if !isEmpty { try edits.put(progress, at: key) }
    store.actual.progress = nil
    let revision: Int64 = try await store.write(edits)
    store.actual.progress = (progress, isEmpty ? 0 : revision)
  }

  private func read() async throws {
    let item: StoredItem? = try await store.target.item(key)
    // A corrupt record is replaced.
    let record: SourceProgress? = item.flatMap { try? ReservedKeys.decode(from: $0.value) }
    store.actual.progress = (record ?? SourceProgress(), item?.modRevision ?? 0)
  }

  private func entries(of waiting: [CommitID], on live: LiveFiles) async throws -> [SourceProgress
    .WaitingCommit]
  {
    let latest: ArraySlice<CommitID> = waiting.suffix(SourceProgress.commitLimit)
    let refused: Set<CommitID> = try await refusals(among: latest)
    reader.cache.enter(live)
    var entries: [SourceProgress.WaitingCommit] = []
    for commit in latest {
      let isUnrelated: Bool =
        store.actual.rejections[commit] == nil ? await unrelated.contains(commit) : false
      guard isUnrelated || !refused.contains(commit) else { continue }
      var entry: SourceProgress.WaitingCommit = try await entry(of: commit, on: live)
      entry.isUnrelated = isUnrelated
      entry.isRefused = refused.contains(commit)
      entries.append(entry)
    }
    reader.cache.waiting = Dictionary(entries.map { ($0.facts.commit, $0) }) { $1 }
    return entries
  }

  /// A run that validates nothing, as in a freeze, knows of earlier refusals only from their records.
  private func refusals(among commits: ArraySlice<CommitID>) async throws -> Set<CommitID> {
    guard !commits.allSatisfy(store.actual.refusals.contains) else { return Set(commits) }
    var query = RecordQuery(prefix: ReservedKeys.refusals(of: store.actual.source))
    query.content = .keys
    query.minModRevision = store.actual.appliedRevision + 1
    return Set(try await store.reader.records.all(matching: query).compactMap(\.name?.commit))
  }

  private func entry(of commit: CommitID, on live: LiveFiles) async throws
    -> SourceProgress.WaitingCommit
  {
    if let known: SourceProgress.WaitingCommit = reader.cache.waiting[commit] { return known }
    let facts: CommitFacts = try await inputs.source.facts(of: commit)
    var entry = SourceProgress.WaitingCommit(facts)
    entry.reach = await inputs.reach(of: facts, after: live.commit)
    return entry
  }

  private func outsideCommits(behind waiting: Set<CommitID>, knowing known: SourceProgress)
    async throws -> [SourceProgress.OutsideCommits]
  {
    // A local branch may have moved since the run began.
    let recent = try await inputs.source.recentCommits(limit: SourceProgress.commitLimit)
      .drop { $0.nearest != inputs.tip }
    var groups: [SourceProgress.OutsideCommits] = []
    for (commit, nearest) in recent.reversed() where commit != nearest {
      let directories: [String]? =
        if let earlier = known.outside(commit.text) { earlier.directories } else {
          try await inputs.source.sourceDirectories(changedBy: commit, since: nil)
        }
      let isReached: Bool = !waiting.contains(nearest)
      if groups.last?.directories != directories || groups.last?.isReached != isReached {
        groups.append(.init(commits: [], directories: directories, isReached: isReached))
      }
      groups[groups.count - 1].commits.append(String(commit.text.prefix(SourceProgress.digits)))
    }
    return groups
  }
}
