import BinaryCoding
import Compiler
import RecordModel
import Records
import StoreModel

extension Viewer {
  struct ChangeRow: Encodable {
    var key: String
    var kind: KeyChange.Kind
    var old: ShownValue
    var new: ShownValue
    var diff: ValueDiff?
    var place: Place?
    var types: TypeChange?
  }

  /// The amount of a changed value that a row shows.
  enum Detail { case full, brief }

  struct ChangedFolder: Encodable {
    var path: String
    var counts: ChangeCounts
    var example: ChangeRow
  }

  /// A page of a difference: rows while they are few, and else the folders that have them.
  struct ChangeList: Encodable {
    var total = 0
    var counts = ChangeCounts()
    var under = ""
    var rows: [ChangeRow]?
    var folders: [ChangedFolder]?
    var folderCount: Int?
    /// The value of `after` for the next page; nil on the last one.
    var next: Int?
    var files: String?
    /// For a rollback: the number of its keys that were changed again since.
    var again: Int?
    /// The reason why the repository can't prepare a rollback. The difference then comes from the store's history.
    var problem: String?
    /// For a change that the repository has prepared: its commit, and the reconciler's objections.
    var proposal: CommitID?
    var commits: [CommitRow]?
    var findings: [RefusalRecord.Finding]?
    /// For an edit or a rollback: who must merge its pull request; nil if anyone may.
    var merging: String?
    /// For a compacted revision: where its keys and values come from, and what is unknown.
    var note: String?
  }

  /// The keys that differ between a revision and another state, ascending.
  struct Difference {
    enum State {
      case revision(Int64)
      case proposed(KeySpace)
      /// The keys that a rollout changes.
      case candidate([KeyBytes: CandidateValue])
    }

    var changes: [KeyChange]
    var from: Int64
    var to: State
    var places: [KeyBytes: Place] = [:]
    /// The part of the answer that is about all changes.
    var list = ChangeList()
    /// The source of the values if the store has compacted them; otherwise nil.
    var commitKeys: HistoryReader.CommitKeys?
    /// The entry of the only revision between the two states, if it has one. It lists the changes of type.
    var entry: AuditEntry?
  }

  /// Answers `changes?from&to&value&under&text&after`.
  func changes(_ query: Query) async throws -> ChangeList {
    let folder = Array((query["under"] ?? "").utf8)
    let difference =
      try query.required("to").contains(":")
      ? try await proposed(query)
      : try await difference(
        from: revision(query["from"]), to: revision(query["to"]), under: folder)
    var (words, list) = (WordSearch(query["text"] ?? ""), difference.list)
    let changes = difference.changes.filter { $0.key.starts(with: folder) && words.matches($0.key) }
    let under = commonFolder(changes.first?.key ?? [], changes.last?.key ?? [])
    (list.total, list.counts, list.under) = (changes.count, ChangeCounts(changes), under.text)
    let (groups, after) = (Viewer.groups(of: changes, below: under), try query.number("after") ?? 0)
    if changes.count <= ConsoleLimits.rows || groups.count == changes.count {
      let page = Array(changes.dropFirst(after).prefix(ConsoleLimits.rows))
      let rows = try await rows(page, of: difference, .full).fitting()
      (list.rows, list.next) = (rows, changes.count - after > rows.count ? after + rows.count : nil)
      return list
    }
    let page = groups.dropFirst(after).prefix(ConsoleLimits.folders)
    let examples = try await rows(
      page.compactMap(\.first), of: difference, .brief)
    let folders = try zip(page, examples).map { group, example in
      ChangedFolder(
        path: group[group.startIndex].key.step(below: under).text, counts: ChangeCounts(group),
        example: example)
    }.fitting()
    (list.folders, list.folderCount) = (folders, groups.count)
    list.next = groups.count - after > folders.count ? after + folders.count : nil
    return list
  }

  /// Returns the changes of each folder and key directly below a folder.
  private static func groups(of changes: [KeyChange], below folder: KeyBytes) -> [ArraySlice<
    KeyChange
  >] {
    var (groups, rest) = ([ArraySlice<KeyChange>](), changes[...])
    while let step = rest.first?.key.step(below: folder) {
      let isFolder = step.count > folder.count && step.last == UInt8(ascii: "/")
      let group = isFolder ? rest.prefix { $0.key.starts(with: step) } : rest.prefix(1)
      groups.append(group)
      rest = rest[group.endIndex...]
    }
    return groups
  }

  private func difference(from: Int64, to: Int64, under folder: KeyBytes) async throws -> Difference
  {
    guard to == from + 1 else {
      let written = try await changes(under: folder, after: min(from, to), through: max(from, to))
      return Difference(
        changes: try await differing(written.map(\.key), from: from, to: .revision(to)), from: from,
        to: .revision(to))
    }
    let written: [KeyChange]? = try await unlessCompacted {
      try await changes(under: folder, after: from, through: to)
    }
    guard let written else { return try await recordedDifference(at: to) }
    let entry: AuditEntry? = try await entry(at: to)
    return Difference(
      changes: written, from: from, to: .revision(to), places: places(of: entry),
      list: ChangeList(files: files(of: entry)), entry: entry)
  }

  /// Returns those of some keys whose values or types differ. A sealed value counts as different from any.
  func differing(_ keys: [KeyBytes], from: Int64, to: Difference.State) async throws -> [KeyChange]
  {
    var changes: [KeyChange] = []
    for start in stride(from: 0, to: keys.count, by: ConsoleLimits.matches) {
      try Task.checkCancellation()
      let some = Array(keys[start...].prefix(ConsoleLimits.matches))
      let pairs = try await Array(
        zip(contents(of: some, in: .revision(from)), contents(of: some, in: to)))
      let types: [TypeChange?] = try await typeChanges(of: some, pairs, from: from, to: to)
      for (index, (old, new)) in pairs.enumerated()
      where old != new || old == .sealed || types[index] != nil {
        changes.append(KeyChange(some[index], existed: old != .absent, exists: new != .absent))
      }
    }
    return changes
  }

  private func contents(of keys: [KeyBytes], in state: Difference.State) async throws -> [StoredItem
    .Content]
  {
    switch state {
    case .revision(let revision):
      try await items(of: keys, at: revision).map { $0?.content ?? .absent }
    case .proposed(let space):
      keys.map { key in
        space[ConfigPath(key: key.text)].map {
          $0.secret == nil ? .bytes($0.value) : .sealed
        }
          ?? .absent
      }
    case .candidate(let values): keys.map { values[$0]?.content ?? .absent }
    }
  }

  func rows(_ changes: [KeyChange], of difference: Difference, _ detail: Detail)
    async throws
    -> [ChangeRow]
  {
    let keys = changes.map(\.key)
    let pairs: [(StoredItem.Content, StoredItem.Content)] =
      if let commitKeys = difference.commitKeys {
        try await contents(of: changes, at: difference.from + 1, from: commitKeys)
      } else {
        try await Array(
          zip(
            contents(of: keys, in: .revision(difference.from)),
            contents(of: keys, in: difference.to)))
      }
    let types: [TypeChange?] =
      if let entry = difference.entry {
        keys.map(entry.typeChange)
      } else {
        try await typeChanges(of: keys, pairs, from: difference.from, to: difference.to)
      }
    // The live values come last, since a key that is encrypted now may have kept its value.
    let live: [StoredItem.Content] = try await contents(of: keys, in: .revision(now))
    let shown: [[VisibleContent]] = VisibleContent.all(
      keys.indices.map { (keys[$0], [pairs[$0].0, pairs[$0].1, live[$0]]) }, by: redactor)
    return changes.enumerated().map { index, change in
      var place: Place? = difference.places[change.key]
      if case .proposed(let space) = difference.to,
        let origin = space[ConfigPath(key: change.key.text)]?.origin
      {
        place = Place(file: origin.file, line: origin.start.line)
      }
      var row = ChangeRow(
        key: change.key.text, from: shown[index][0], to: shown[index][1], detail, kind: change.kind,
        place: place)
      row.types = types[index]
      return row
    }
  }
}

extension Viewer.ChangeRow {
  init(
    key: String, from old: VisibleContent, to new: VisibleContent, _ detail: Viewer.Detail,
    kind: KeyChange.Kind, place: Viewer.Place? = nil
  ) {
    let limit: Int = detail == .full ? ConsoleLimits.valueBytes : ConsoleLimits.briefBytes
    self.init(
      key: key, kind: kind, old: ShownValue(old, limit: limit), new: ShownValue(new, limit: limit),
      diff: ValueDiff(from: old, to: new, limits: detail == .full ? .page : .brief), place: place)
  }
}
