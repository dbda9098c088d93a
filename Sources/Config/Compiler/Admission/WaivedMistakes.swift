import ConfigModel
import Jsonnet

/// The reach of the waivers of a commit, and of the refused ones before it.
///
/// A waiver covers its author's changes. It covers those of other people only if its commit changes no file.
struct WaivedMistakes {
  private typealias Commit = (tree: SourceTree, authors: Set<MailAddress>, waivers: Set<Waiver>)

  /// The most refused commits whose waivers count for a later one. Each is compiled.
  private static let waivingCommits: Int = 20

  private let check: ChangeCheck
  /// The latest first.
  private let commits: [Commit]

  /// - Parameter waivers: those of the checked commit.
  init(in check: ChangeCheck, waivers: Set<Waiver>) {
    self.check = check
    commits =
      [(check.tree, check.history.author?.addresses ?? [], waivers)]
      + (check.live?.carried ?? []).prefix(Self.waivingCommits).map {
        ($0.tree, $0.contributor.addresses, Waiver.all(in: $0.facts.trailers))
      }
  }

  /// Returns the mistakes that no waiver covers.
  func remaining(of mistakes: [Diagnostic]) -> [Diagnostic] {
    var open = mistakes
    for (index, commit) in commits.enumerated() {
      func isWaived(_ mistake: Diagnostic) -> Bool {
        Rule(brokenBy: mistake).waiver(among: commit.waivers) != nil
      }
      guard open.contains(where: isWaived) else { continue }
      var covered = index == 0 ? mistakes : found(in: commit.tree)
      let earlier = commits[(index + 1)...]
      if earlier.first?.tree.changes(since: commit.tree).isEmpty == false,
        let other = earlier.first(where: { $0.authors.isDisjoint(with: commit.authors) })
      {
        covered = covered.added(in: commit.tree, since: found(in: other.tree), in: other.tree)
      }
      open = open.added(in: check.tree, since: covered.filter(isWaived), in: commit.tree)
    }
    return open
  }

  private func found(in tree: SourceTree) -> [Diagnostic] {
    let result = compileValues(tree, check.cache, by: JsonnetDeadline())
    guard let live = check.live, let keys = result.keySpace else { return [] }
    let all = AddedMistakes(
      from: live, to: CommitHistory.Published(result, keySpace: keys, tree: tree),
      for: check.compilation.settings.only, cache: check.cache
    ).find()
    return all.harmful + all.harmless
  }
}
