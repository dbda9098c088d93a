import ConfigModel

/// The person who is responsible for a commit, together with those who have approved it.
struct Contributor: Sendable {
  /// The addresses that are compared with owners.
  var addresses: Set<MailAddress>
  /// The description in diagnostics.
  var name: String
  /// Nil if the commit is unknown.
  let commit: CommitID?
  /// The approval that diagnostics suggest; nil if the commit is unknown.
  var approval: Approval?
  /// True if the commit stands for the commits that it brings, as a merge does.
  var isMerger: Bool = false
  /// For a merger: the authors of the change in question.
  private var authors: [Contributor] = []

  init(_ addresses: [String], of commit: CommitID?) {
    self.addresses = Set(addresses.map(MailAddress.init))
    self.commit = commit
    approval = commit.map { .commit($0) }
    let names: [String] = self.addresses.filter { !$0.isEmpty }.sorted().map(\.text)
    name = names.isEmpty ? "an author without an email address" : names.joined(separator: ", ")
  }

  /// Lets the authors of a change answer for its merger. Anyone else answers for their own commit.
  func merging(_ authors: [Authorship.Author]?) -> Contributor {
    guard isMerger, let authors, !authors.isEmpty else { return self }
    var merger: Contributor = self
    merger.authors = authors.map { Contributor($0.addresses, of: $0.commit) }
    return merger
  }

  func isAmong(_ owners: Owners) -> Bool { isAmong(owners.people) }

  func isAmong(_ people: Set<MailAddress>) -> Bool {
    !people.isDisjoint(with: addresses)
      || !authors.isEmpty && authors.allSatisfy { $0.isAmong(people) }
  }

  /// Returns the approvals to suggest. Those of merged commits can be given before the merge.
  func approvals(neededFor owners: Owners) -> [Approval] {
    (authors.isEmpty ? [self] : authors.filter { !$0.isAmong(owners) }).compactMap(\.approval)
  }

  /// Returns the name for an error: that of an author who is no owner, rather than the merger's.
  func name(outside owners: Owners) -> String {
    authors.first { !$0.isAmong(owners) && !$0.addresses.isEmpty }?.name ?? name
  }
}

/// Finds who is responsible for a change since the live commit, when refused commits are in between.
///
/// The commit that gave a setting or a key its value is responsible, and so is the last commit that touched
/// its file. A later, unrelated commit therefore never takes over a refused change.
final class Attribution {
  /// The compiled commit, then the refused commits, latest first.
  private let commits: [(contributor: Contributor, tree: SourceTree)]
  private let live: SourceTree
  var authorship = Authorship()
  private let cache: CompileCache
  private var compilations: [Int: Compilation] = [:]
  private var touches: [String: [Int]] = [:]
  private var edits: [Int: TracedEdit] = [:]

  init(
    of tree: SourceTree, by contributor: Contributor, after last: CommitHistory.Published?,
    cache: CompileCache
  ) {
    commits = [(contributor, tree)] + (last?.carried ?? []).map { ($0.contributor, $0.tree) }
    live = last?.tree ?? SourceTree([])
    self.cache = cache
  }

  /// Returns the contributors who must all own the change of a key, oldest first.
  func contributors(to change: KeySpaceDiff.Change) -> [Contributor] {
    contributors(
      in: (change.new ?? change.old)?.origin.file ?? "", at: change.new?.origin.start.line
    ) { _, compiled in
      compiled.has(change.new, at: change.key)
    }.map { $0.merging(authorship.byKey[change.key]) }
  }

  /// Returns the contributors who must all own a change of configsync.yaml or access.yaml, oldest first.
  ///
  /// - Parameter hasNewValue: returns whether earlier settings already have the new value. The number identifies them.
  func contributors(to file: String, hasNewValue: (Int, Settings) -> Bool) -> [Contributor] {
    contributors(in: file, at: nil) { number, compiled in
      // Without any keys, the settings have errors.
      (compiled.keySpace ?? compiled.partialKeys) != nil && hasNewValue(number, compiled.settings)
    }.map { $0.merging(authorship.byFile[file]) }
  }

  /// Returns everyone who has changed a part of the rules since it was last as it is live, oldest first.
  func contributors(to part: RulePart) -> [Contributor] {
    commits.indices.prefix { !part.isSame(in: commits[$0].tree, and: live) }.reversed()
      .filter { !part.isSame(in: commits[$0].tree, and: tree(before: $0)) }
      .map { commits[$0].contributor.merging(authorship.byFile[part.path]) }
  }

  /// Returns everyone who has added, deleted or renamed a file that is still so, or else the latest author.
  func contributorsToFiles() -> [Contributor] {
    let paths = commits[0].tree.changes(since: live).filter { $0.old == nil || $0.new == nil }.map(
      \.path)
    let found = paths.compactMap { path in
      indices(touching: path).last.map { (index: $0, path: path) }
    }
    guard !found.isEmpty else { return [commits[0].contributor.merging(authorship.all)] }
    return found.map { commits[$0.index].contributor.merging(authorship.byFile[$0.path]) }
  }

  /// Returns the refused commits that have changed a key since it last had its live value, oldest first.
  ///
  /// An owner who writes a value answers for all of it. A reviewer has seen only one diff, which may
  /// be one item of a list, so each of these needs its own review.
  func editors(of key: ConfigPath, in file: String, since live: KeySpace.Item?) -> [Contributor] {
    let changed: Range<Int> = commits.indices.dropFirst().prefix {
      !compilation(at: $0).has(live, at: key)
    }
    var previous: KeySpace.Item? = live
    return changed.reversed().filter { index in
      let compiled: Compilation = compilation(at: index)
      guard !compiled.hides(key) else { return hasEdit(at: index, in: file) }
      let item: KeySpace.Item? = (compiled.keySpace ?? compiled.partialKeys)?[key]
      return !exchange(&previous, with: item).hasValue(of: item)
    }.map { commits[$0].contributor }
  }

  /// Returns the refused commits that have edited a file since it was last as it is live, oldest first.
  func editors(of file: String) -> [Contributor] {
    let changed: Range<Int> = commits.indices.dropFirst().prefix {
      !TreeChange.isSame(commits[$0].tree.file(at: file), live.file(at: file))
    }
    return changed.reversed().filter(indices(touching: file).contains).map {
      commits[$0].contributor
    }
  }

  private func hasEdit(at index: Int, in file: String) -> Bool {
    indices(touching: file).contains(index) && edit(at: index).remains(in: file, at: nil)
  }

  /// - Parameters:
  ///   - file: the file that defines the changed value.
  ///   - line: the line of the value in that file.
  ///   - hasNewValue: returns true if a compilation certainly has the new value.
  /// - Complexity: each refused commit is compiled at most once, for all calls together, apart from the trials of `TracedEdit`.
  private func contributors(
    in file: String, at line: Int?, hasNewValue: (Int, Compilation) -> Bool
  ) -> [Contributor] {
    guard commits.count > 1 else { return [commits[0].contributor] }
    // The value appeared in `earliest`, or in the commits before it that don't compile.
    var earliest: Int = 0
    var end: Int = 1
    while end < commits.count {
      let compiled: Compilation = compilation(at: end)
      if compiled.keySpace != nil {
        guard hasNewValue(end, compiled) else { break }
        earliest = end
      }
      end += 1
    }
    let suspects: Range<Int> = earliest..<end
    let touching: [Int] = indices(touching: file)
    let editors: [Int] = touching.filter(suspects.contains)
    // Fixing a syntax error is no approval of the lines around it, nor of other files.
    let authors: [Int] = suspects.filter { index in
      suspects.count == 1 || index == editors.first
        || editors.contains(index) && edit(at: index).remains(in: file, at: line)
        || edit(at: index).matters(besides: file) { hasNewValue(commits.count + index, $0) }
        || editors.isEmpty && edit(at: index).mayHaveMoved
    }
    return Set(touching.prefix(1) + (authors.isEmpty ? Array(suspects) : authors)).sorted(by: >)
      .map { commits[$0].contributor }
  }

  private func edit(at index: Int) -> TracedEdit {
    if let known: TracedEdit = edits[index] { return known }
    let edit = TracedEdit(
      of: commits[index].tree, after: [tree(before: index)], between: live, and: commits[0].tree,
      cache: cache)
    edits[index] = edit
    return edit
  }

  private func tree(before index: Int) -> SourceTree {
    index + 1 < commits.count ? commits[index + 1].tree : live
  }

  private func compilation(at index: Int) -> Compilation {
    if let known = compilations[index] { return known }
    let compiled: Compilation = compileValues(commits[index].tree, cache: cache)
    compilations[index] = compiled
    return compiled
  }

  /// Returns the indices of the commits that changed a file, latest first.
  private func indices(touching file: String) -> [Int] {
    if let known = touches[file] { return known }
    let found: [Int] = commits.indices.filter { index in
      !TreeChange.isSame(tree(before: index).file(at: file), commits[index].tree.file(at: file))
    }
    touches[file] = found
    return found
  }
}
