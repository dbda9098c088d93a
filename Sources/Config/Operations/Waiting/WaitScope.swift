import RecordModel
import Records

/// The sources that must have a commit before it counts as live, and the changes that none of them can confirm.
///
/// It follows from what the sources have recorded, so it is the same inside and outside a clone.
struct WaitScope: Sendable {
  /// The sources that the question is about, whether or not the commit concerns them.
  private(set) var asked: [SourceReport]
  /// Empty until a source has seen the commit.
  private(set) var covered: [SourceReport] = []
  /// For each directory that has any, the changed keys that no source in `asked` publishes.
  private(set) var unconfirmedKeys: [(directory: String, keys: KeyPatterns)] = []
  /// The changed directories that have a configsync.yaml, but no source in `asked`.
  private(set) var unconfirmedDirectories: [String] = []
  /// True if the commit concerns none of the sources, and no record says which keys it changes.
  private(set) var isInDoubt: Bool = false

  /// Creates the scope of a command that has planned the commit, and so knows whose keys it changes.
  init(covering reports: [SourceReport]) {
    asked = reports
    covered = reports
  }

  /// - Parameter prefix: limits the question to the sources that publish keys under it; nil for all.
  init(among reports: [SourceReport], under prefix: String?) {
    let witnesses: [SourceReport] = reports.filter(\.hasSeenCommit)
    let candidates: [SourceReport] = reports.filter { report in
      witnesses.isEmpty || report.hasSeenCommit
        || report.status.registration?.retirement == nil
          && witnesses.contains { $0.origin.sharesBranch(with: report.origin) }
    }
    asked = prefix.map { Self.sources(under: $0, among: candidates) } ?? candidates
    guard !witnesses.isEmpty else { return }
    let changes = RecordedChanges(by: witnesses)
    covered = asked.filter { report in
      guard report.hasSeenCommit else { return changes.mayConcern(report) }
      // Only a source that was up to date can tell which side of a merge is new.
      return !report.isUnrelated || changes.isKnownToConcern(report)
    }
    for (directory, lists) in changes.keys.sorted(by: { $0.key < $1.key }) {
      let filters: [KeyFilter] = asked.filter { $0.origin.directory ?? directory == directory }
        .map(\.status.scope.only)
      if let rest: KeyPatterns = lists.map({ $0.outside(filters) }).first(where: { !$0.isEmpty }) {
        unconfirmedKeys.append((directory, rest))
      }
    }
    unconfirmedDirectories = changes.innermostDirectories.filter { directory in
      !asked.contains { $0.origin.directory ?? directory == directory }
    }
    isInDoubt = covered.isEmpty && changes.lacksKeys
    // A commit that changes none of their keys is live once the sources have reached it.
    guard covered.isEmpty || changes.changesNoKey else { return }
    let changed: [SourceReport] = asked.filter { !$0.isOutside && changes.mayChangeFiles(of: $0) }
    covered = changed.isEmpty ? asked : changed
  }

  private static func sources(under prefix: String, among reports: [SourceReport]) -> [SourceReport]
  {
    let path: ConfigPath = ConfigPath(key: prefix).folder
    let inside: [SourceReport] = reports.filter {
      $0.status.scope.only.overlaps(prefix: prefix)
        && $0.status.headRecord?.path.overlaps(path) == true
    }
    // The commit may move the prefix of a source without a filter.
    guard !inside.isEmpty else { return reports.filter(\.status.scope.only.isAll) }
    // The keys of a source without a commit are unknown, but sources can't overlap.
    let isTaken: Bool = inside.contains { $0.status.publishes(path.appending("_")) }
    return inside + (isTaken ? [] : reports.filter { $0.status.head == nil })
  }
}

/// The changes of a commit, according to the sources that have seen it.
private struct RecordedChanges {
  /// Each record of the changed keys, by source directory. A directory is missing if none of its sources has one.
  private(set) var keys: [String: [KeyPatterns]] = [:]
  /// The directories of the sources that have the commit in their own history.
  private var seenDirectories: Set<String> = []
  /// Nil if no source has recorded them.
  private let directories: [String]?

  init(by witnesses: [SourceReport]) {
    let lists: [[String]] = witnesses.compactMap(\.reach?.directories)
    directories = lists.isEmpty ? nil : Set(lists.joined()).sorted()
    for witness in witnesses where !witness.isOutside {
      guard let directory: String = witness.origin.directory else { continue }
      seenDirectories.insert(directory)
      if let changed: KeyPatterns = witness.reach?.keys {
        keys[directory, default: []].append(changed)
      }
    }
  }

  var lacksKeys: Bool { seenDirectories.contains { keys[$0] == nil } }

  var changesNoKey: Bool {
    !keys.isEmpty && !lacksKeys && keys.values.joined().allSatisfy(\.isEmpty)
  }

  /// A directory also changes with each one inside it, which says nothing about its own keys.
  var innermostDirectories: [String] {
    let all: [String] = directories ?? []
    return all.filter { outer in
      !all.contains { $0 != outer && (outer.isEmpty || $0.hasPrefix(outer + "/")) }
    }
  }

  func mayChangeFiles(of report: SourceReport) -> Bool {
    guard let directory: String = report.origin.directory else { return true }
    return seenDirectories.contains(directory) || directories?.contains(directory) != false
  }

  /// Decides for a source that has not seen the commit. In doubt, the commit concerns it.
  func mayConcern(_ report: SourceReport) -> Bool {
    changesKeys(of: report) ?? mayChangeFiles(of: report)
  }

  func isKnownToConcern(_ report: SourceReport) -> Bool {
    guard report.isOutside else { return changesKeys(of: report) == true }
    return directories?.contains { $0 == report.origin.directory } == true
  }

  /// Returns nil if no source of the directory has recorded the keys.
  private func changesKeys(of report: SourceReport) -> Bool? {
    report.origin.directory.flatMap { keys[$0] }?.contains { $0.overlaps(report.status.scope.only) }
  }
}
