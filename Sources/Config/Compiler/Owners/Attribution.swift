import ConfigModel

/// The person who is responsible for a commit, together with those who have approved it.
struct Contributor: Sendable {
  /// The addresses that are compared with owners.
  var addresses: Set<MailAddress>
  /// The description in diagnostics.
  var name: String
  /// The approval that diagnostics suggest; nil if the commit is unknown.
  var approval: Approval?
  /// True if the commit stands for the commits that it brings, as a merge does.
  var isMerger: Bool = false
  /// For a merger: the authors of the change in question.
  private var authors: [Contributor] = []

  init(_ addresses: [String], of commit: CommitID?) {
    self.addresses = Set(addresses.map(MailAddress.init))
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
  private let live: SourceTree?
  var authorship = Authorship()
  private let settings: Settings
  private let cache: CompileCache
  private var compilations: [Int: Compilation] = [:]
  private var touches: [String: [Int]] = [:]
  private var selfContained: [String: Bool] = [:]
  private var fileLines: [String: [Int: FileLines]] = [:]

  init(
    of tree: SourceTree, _ settings: Settings, by contributor: Contributor,
    after last: CommitHistory.Published?, cache: CompileCache
  ) {
    commits = [(contributor, tree)] + (last?.carried ?? []).map { ($0.contributor, $0.tree) }
    live = last?.tree
    self.settings = settings
    self.cache = cache
  }

  /// Returns the contributors who must all own a change, oldest first.
  ///
  /// - Parameters:
  ///   - file: the file that defines the changed value.
  ///   - line: the line of the value in that file.
  ///   - hasNewValue: returns whether a refused commit already has the new value. The number identifies the commit.
  /// - Complexity: each refused commit is compiled at most once, for all calls together.
  func contributors(
    to file: String, line: Int? = nil, hasNewValue: (Int, Settings, KeySpace) -> Bool
  ) -> [Contributor] {
    guard commits.count > 1 else {
      return [commits[0].contributor.merging(authorship.byFile[file])]
    }
    // The value appeared in `earliest`, or in the commits before it that don't compile.
    var earliest: Int = 0
    var end: Int = 1
    while end < commits.count {
      let compiled: Compilation = compilation(at: end)
      if let keySpace = compiled.keySpace {
        guard hasNewValue(end, compiled.settings, keySpace) else { break }
        earliest = end
      }
      end += 1
    }
    let suspects: Range<Int> = earliest..<end
    let touching: [Int] = indices(touching: file)
    var responsible: Set<Int> = Set(touching.prefix(1))
    if let editor = touching.first(where: suspects.contains) {
      responsible.insert(editor)
      responsible.formUnion(
        touching.filter {
          $0 > editor && suspects.contains($0) && survives(editAt: $0, of: file, line: line)
        })
      if editor != earliest, !isSelfContained(file) { responsible.insert(earliest) }
    } else {
      responsible.formUnion(suspects)
    }
    return responsible.sorted(by: >).map {
      commits[$0].contributor.merging(authorship.byFile[file])
    }
  }

  /// Returns true if a commit that doesn't compile may have written a value.
  /// Fixing a syntax error is no approval of the lines around it.
  private func survives(editAt index: Int, of file: String, line: Int?) -> Bool {
    lines(of: file, at: 0).keepsEdit(
      from: lines(of: file, at: index + 1), to: lines(of: file, at: index), at: line,
      since: lines(of: file, at: commits.count))
  }

  /// - Parameter index: `commits.count` for the live commit.
  private func lines(of file: String, at index: Int) -> FileLines {
    if let known = fileLines[file]?[index] { return known }
    let found = FileLines(of: (index < commits.count ? commits[index].tree : live)?.file(at: file))
    fileLines[file, default: [:]][index] = found
    return found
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
      let before: SourceTree? = index + 1 < commits.count ? commits[index + 1].tree : live
      return !TreeChange.isSame(before?.file(at: file), commits[index].tree.file(at: file))
    }
    touches[file] = found
    return found
  }

  /// Returns whether the values of a file depend on nothing but its bytes.
  private func isSelfContained(_ path: String) -> Bool {
    if let known = selfContained[path] { return known }
    let tree: SourceTree = commits[0].tree
    var result: Bool = false
    if settings.layers.isEmpty, settings.compositions.isEmpty, !JsonnetStage.isJsonnet(path),
      live?.file(at: Settings.fileName)?.objectID == tree.file(at: Settings.fileName)?.objectID,
      let bytes = try? (tree.file(at: path) ?? live?.file(at: path))?.bytes()
    {
      result = !SourceText.contains(Array("${".utf8), in: bytes)
    }
    selfContained[path] = result
    return result
  }
}
