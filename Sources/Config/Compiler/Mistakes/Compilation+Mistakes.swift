package import ConfigModel
import Jsonnet

extension Compilation {
  /// The most refused commits whose waivers count for a later one. Each is compiled.
  private static let waivingCommits: Int = 20

  /// Turns the mistakes that a commit adds into errors, and asks for the search that may exempt a rollback.
  mutating func refuseAddedMistakes(
    in tree: SourceTree, after live: CommitHistory.Published, _ history: CommitHistory,
    cache: CompileCache
  ) {
    guard let keySpace else { return }
    let own = CommitHistory.Published(self, keySpace: keySpace, tree: tree)
    let check = AddedMistakes(from: live, to: own, for: settings.only, cache: cache)
    diagnostics += InconsistentSecrets(in: keySpace, under: settings).warnings(
      about: history.waivers.contains(.plaintext) ? [] : check.changes)
    // A revert that changes no key is harmless, but no search can confirm it.
    guard !history.isExemptFromMistakes, !history.claimsRevert || !check.changes.isEmpty else {
      return
    }
    refusesMistakes = !history.claimsRevert
    let (harmful, harmless) = check.find()
    guard !harmful.isEmpty || !harmless.isEmpty else { return }
    let unwaived = Set(unwaived(harmful + harmless, in: own, after: live, history, cache: cache))
    let refusing = Set(harmful)
    let known = Set(harmful + harmless)
    diagnostics.removeAll(where: known.contains)
    for mistake in harmful + harmless {
      var shown: Diagnostic = mistake
      let waiver: Waiver? = mistake.code.waiver
      if !unwaived.contains(mistake) {
        // An intended removal leaves nothing in the files to point at.
        guard waiver != .prune else { continue }
        shown.severity = .note
        shown.hint = waiver.map { "waived by '\($0.tag)'" }
      } else if refusing.contains(mistake), waiver != .prune || history.authors != nil {
        // Only a commit can give consent to a removal, which has no other spelling. A working tree is just warned.
        shown.severity = .error
        if let waiver, waiver != .prune {
          shown.hint = [mistake.hint, waiver.advice].compactMap(\.self).joined(separator: "; ")
        }
        rollbackSearch =
          rollbackSearch
          ?? RollbackSearch(
            from: live.restricted(to: settings.only, cache: cache),
            to: cache.keys(of: keySpace, matching: settings.only))
      }
      diagnostics.append(shown)
    }
  }

  /// Returns the errors for the mistakes in secrets that the commit adds.
  package func errors(adding mistakes: [Diagnostic]) -> [Diagnostic] {
    mistakes.filter { refusesMistakes && $0.mistake != nil }.map { mistake in
      var error: Diagnostic = mistake
      error.severity = .error
      return error
    }
  }

  /// Returns the mistakes that neither the commit nor a refused one before it has waived.
  ///
  /// A waiver covers its author's changes. It covers those of other people only if its commit changes no file.
  private func unwaived(
    _ mistakes: [Diagnostic], in own: CommitHistory.Published, after live: CommitHistory.Published,
    _ history: CommitHistory, cache: CompileCache
  ) -> [Diagnostic] {
    let commits: [(tree: SourceTree, authors: Set<MailAddress>, waivers: Set<Waiver>)] =
      [(own.tree, Set((history.authors ?? []).map(MailAddress.init)), history.waivers)]
      + live.carried.prefix(Self.waivingCommits).map {
        ($0.tree, $0.contributor.addresses, Waiver.all(in: $0.facts.trailers))
      }
    func found(in tree: SourceTree) -> [Diagnostic]? {
      let result: Compilation = compileValues(tree, cache, by: JsonnetDeadline())
      return result.keySpace.map {
        let side = CommitHistory.Published(result, keySpace: $0, tree: tree)
        let all = AddedMistakes(from: live, to: side, for: settings.only, cache: cache).find()
        return all.harmful + all.harmless
      }
    }
    var open: [Diagnostic] = mistakes
    for (index, commit) in commits.enumerated()
    where open.contains(where: { $0.code.waiver.map(commit.waivers.contains) == true }) {
      var covered: [Diagnostic] = index == 0 ? mistakes : found(in: commit.tree) ?? []
      let earlier = commits[(index + 1)...]
      if earlier.first?.tree.changes(since: commit.tree).isEmpty == false,
        let other = earlier.first(where: { $0.authors.isDisjoint(with: commit.authors) })
      {
        covered = covered.added(
          in: commit.tree, since: found(in: other.tree) ?? [], in: other.tree)
      }
      covered.removeAll { $0.code.waiver.map(commit.waivers.contains) != true }
      open = open.added(in: own.tree, since: covered, in: commit.tree)
    }
    return open
  }

  /// Leaves each mistake once, and at most `CompilerLimits.diagnosticsPerFile` of each severity for a file.
  mutating func limitMistakes() {
    guard diagnostics.contains(where: { $0.mistake != nil }) else { return }
    var seen: Set<Diagnostic> = []
    var counts: [String: [Diagnostic.Severity: Int]] = [:]
    diagnostics = diagnostics.sortedByPlace().filter { diagnostic in
      guard diagnostic.mistake != nil else { return true }
      var anyKey: Diagnostic = diagnostic
      anyKey.key = nil
      guard seen.insert(anyKey).inserted else { return false }
      let count: Int = counts[diagnostic.span.file]?[diagnostic.severity] ?? 0
      counts[diagnostic.span.file, default: [:]][diagnostic.severity] = count + 1
      return count < CompilerLimits.diagnosticsPerFile
    }
  }
}

extension Waiver {
  static func all(in trailers: [CommitFacts.Trailer]) -> Set<Waiver> {
    Set(allCases.filter { PruneStage.isSet($0.trailer, in: trailers) })
  }
}
