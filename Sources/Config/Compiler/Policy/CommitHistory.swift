public import ConfigModel
import Jsonnet

/// The author of the commit that is compiled, and the trees of the commits before it.
public struct CommitHistory {
  /// The last published commit.
  struct Published {
    var settings: Settings
    var keySpace: KeySpace
    var tree: SourceTree
    var diagnostics: [Diagnostic]
    /// The commits that were refused since then, newest first.
    var carried: [CarriedCommit]

    init(
      _ compilation: Compilation, keySpace: KeySpace, tree: SourceTree,
      carried: [CarriedCommit] = []
    ) {
      settings = compilation.settings
      diagnostics = compilation.diagnostics
      self.keySpace = keySpace
      self.tree = tree
      self.carried = carried
    }
  }

  enum Last {
    /// There is no earlier commit, or no check needs it.
    case nothing
    case known(Published)
    /// There is an earlier commit, but its key space can't be determined. The text gives the
    /// reason.
    case unknown(String)
  }

  /// The knowledge of what a source has published.
  public enum Baseline: Sendable {
    /// It has published no keys.
    case empty
    /// `tree(1)` is live, even if this release would refuse it.
    case parent
    /// The latest earlier commit that compiles is presumed to be live.
    case latestValid
  }

  /// The number of commits to go back in search of one that compiles.
  private static let limit = 50
  /// The mail addresses of the people who answer for the change: those of the signer, or else of
  /// the author. For changes that are not committed yet they are nil, and owners are not checked.
  package var authors: [String]?
  /// The compiled commit, or the one that a hook is about to make; nil if it is unknown.
  package var message: CommitFacts?
  /// The waivers in the commit's message.
  package var waivers: Set<Waiver>
  let baseline: Baseline
  /// Returns the tree of the commit that is the given number of commits back; nil if there is none.
  /// `tree(1)` is the commit before the compiled one.
  package let tree: (Int) throws -> SourceTree?
  /// Returns the metadata of the same commit as `tree`; nil if it is unknown.
  let facts: (Int) throws -> CommitFacts?
  /// The commits that were refused after `tree(1)`, newest first.
  private var carried: [CarriedCommit] = []

  /// - Parameters:
  ///   - facts: the metadata of the same commits as `tree`. Those that do not compile count as refused.
  ///   - tree: throws if a commit exists but can't be read.
  package init(
    by authors: [String]?, waivers: Set<Waiver> = [], baseline: Baseline = .latestValid,
    facts: @escaping (Int) throws -> CommitFacts? = { _ in nil },
    _ tree: @escaping (Int) throws -> SourceTree?
  ) {
    self.authors = authors
    self.waivers = waivers
    self.baseline = baseline
    self.facts = facts
    self.tree = tree
  }

  /// - Parameters:
  ///   - signer: the signer of the commit, if signatures are required. The author's name is no
  ///     proof, since the committer chooses it.
  ///   - carried: the commits that were refused after `tree(1)`, newest first.
  public init(
    of commit: CommitFacts, signedBy signer: Signer? = nil, baseline: Baseline = .latestValid,
    carrying carried: [CarriedCommit] = [],
    facts: @escaping (Int) throws -> CommitFacts? = { _ in nil },
    _ tree: @escaping (Int) throws -> SourceTree?
  ) {
    self.init(
      by: signer?.addresses ?? [commit.author.email], waivers: Waiver.all(in: commit.trailers),
      baseline: baseline, facts: facts, tree)
    message = commit
    self.carried = carried
  }

  /// Nil for changes that are not committed yet.
  var author: Contributor? {
    guard let authors else { return nil }
    var author = Contributor(authors, of: message?.commit)
    author.isMerger = message?.parents.count ?? 0 > 1
    return author
  }

  /// The history of a tree without an author or earlier commits.
  public static var none: CommitHistory { CommitHistory(by: nil) { _ in nil } }

  /// Returns an error if the commit removes a configsync.yaml that says where the keys live.
  /// Without this file the keys would move, and files outside of `root` would be published.
  ///
  /// - Parameter last: what `last(before:from:looksBack:_:by:)` found.
  func losingSettings(_ tree: SourceTree, after last: Last) -> Diagnostic? {
    guard baseline != .empty, !tree.hasSettings else { return nil }
    let before: Settings? =
      if case .known(let published) = last { published.settings } else {
        // If this tree can't be read, `last` is unknown, which is an error already.
        (try? self.tree(1)).flatMap(readSettings)
      }
    guard let before,
      !before.root.isEmpty || before.prefix != .root || !before.layers.isEmpty
        || !before.compositions.isEmpty
    else { return nil }
    return Diagnostic(
      .configInvalid, at: SourceSpan(file: Settings.fileName),
      "configsync.yaml was removed, which would change the published files and their keys",
      hint: "keep the file; for the default settings, it only needs 'apiVersion: configsync/v1'")
  }

  /// Returns a warning if the commit changes the name of its source. A reconciler that was started
  /// without a name stops at such a commit.
  func renaming(_ tree: SourceTree, to settings: Settings) -> Diagnostic? {
    guard baseline != .empty, let before = try? self.tree(1),
      let old = before.file(at: Settings.fileName), let new = tree.file(at: Settings.fileName),
      old.objectID == nil || old.objectID != new.objectID,
      let name = readSettings(before)?.name, name != settings.name
    else { return nil }
    return Diagnostic(
      .configRenamed, .warning, at: SourceSpan(file: Settings.fileName),
      "the source was renamed from '\(name)' to '\(settings.name)', which stops any "
        + "reconciler that has no explicit source name",
      hint: "keep the name, or pass the existing name to 'run' and 'apply': --source \(name)")
  }

  /// Returns the last commit that compiles. Others were refused, so their settings do not count.
  /// Policies and owners are not checked again. History begins at the commit that added configsync.yaml,
  /// unless an earlier one is known to be live.
  ///
  /// - Parameters:
  ///   - new: the tree that is compiled.
  ///   - first: the number of commits to go back before the search begins.
  ///   - looksBack: true if the new commit needs a comparison. Otherwise the settings of the
  ///     earlier commits decide.
  func last(
    before new: SourceTree, from first: Int = 1, looksBack: Bool, _ cache: CompileCache,
    by deadline: JsonnetDeadline
  ) -> Last {
    // The rules of an earlier commit count as well. Settings that can't be read may hold rules.
    var isAsked = looksBack
    var carried = carried
    var isAdopted: Bool = new.hasSettings
    for ago in first...CommitHistory.limit {
      let found: SourceTree?
      do {
        found = try tree(ago)
      } catch {
        return .unknown("\(error)")
      }
      guard let tree = found, tree.hasSettings || !isAdopted || baseline == .parent else {
        return .nothing
      }
      isAdopted = tree.hasSettings
      let old = readSettings(tree)
      isAsked = isAsked || (old?.looksBack ?? true)
      // A commit that does not compile was refused, and then the rules of the commit before it
      // still apply. To find out, this commit is compiled even if it has no rules, unless it is
      // known to be published or the new tree is not committed yet.
      if !isAsked, baseline == .parent || authors == nil { return .nothing }
      let compilation = compileValues(tree, cache, by: deadline)
      // After a failure of the machine it is unknown whether this commit was refused. Older owners
      // must not replace its own.
      if let finding = compilation.diagnostics.first(where: \.isOfTheMachine) {
        return .unknown("an earlier commit failed to compile: \(finding.message)")
      }
      if let keySpace = compilation.keySpace {
        guard isAsked else { return .nothing }
        return .known(Published(compilation, keySpace: keySpace, tree: tree, carried: carried))
      }
      do {
        if let facts = try facts(ago) { carried.append(CarriedCommit(facts, tree)) }
      } catch {
        return .unknown("\(error)")
      }
    }
    return .unknown("none of the last \(CommitHistory.limit) commits compiles")
  }
}

extension Diagnostic {
  /// True if the finding depends on the machine, so that another run may not have it.
  fileprivate var isOfTheMachine: Bool {
    [.limitJsonnet, .jsonnetUnavailable, .fileUnreadable].contains(code)
  }
}
