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

  /// The number of commits to go back in search of one that compiles.
  private static let limit = 50
  /// The mail addresses of the people who answer for the change: those of the signer, or else of
  /// the author. For changes that are not committed yet they are nil, and owners are not checked.
  package var authors: [String]?
  package var authorship = Authorship()
  /// The compiled commit; nil if it is unknown.
  private(set) var commit: CommitID?
  private(set) var isMerge: Bool = false
  /// Returns the tree of the commit that is the given number of commits back; nil if there is none.
  /// `tree(1)` is the commit before the compiled one.
  package let tree: (Int) throws -> SourceTree?
  /// Returns the metadata of the same commit as `tree`; nil if it is unknown.
  private var facts: (Int) throws -> CommitFacts? = { _ in nil }
  /// The commits that were refused after `tree(1)`, newest first.
  private var carried: [CarriedCommit] = []
  /// True if `tree(1)` is known to be published.
  let isPublished: Bool
  /// True if the commit may delete any number of keys, because its message says so or because the
  /// source has not published any.
  private(set) var allowsPrune: Bool
  /// True if the source has not published any keys, so that none can be deleted.
  let isFirst: Bool
  /// True if the commit is a rollback that is exempt from rules about the size or direction of a change.
  public var isExemptRollback: Bool = false
  /// True if a `RollbackSearch` has found that the commit only restores previously live values.
  package var restoresLiveValues: Bool = false
  /// True if the commit's changes of services' bindings only undo earlier ones.
  package var restoresBindings: Bool = false
  /// True if people who are on call wrote all commits of the pull request, whoever its merge names as the author.
  package var isProposedOnCall: Bool = false
  /// True if the commit says that it is a revert, and a `RollbackMatch` has confirmed that.
  package var isConfirmedRevert: Bool = false
  /// True if the commit is a rollback, or old history, and so needs no consent for a lost layer.
  package var mayLoseLayers: Bool = false
  /// True if the commit may have been live before, so that no `Mistake` refuses it.
  package var mayAddMistakes: Bool = false
  /// The consents in the commit's message.
  package var waivers: Set<Waiver> = []
  /// True if the commit's message says that it is a revert.
  package var claimsRevert: Bool = false
  /// True if the commit may turn secrets into plaintext.
  public var allowsPlaintext: Bool = false
  /// True if a working tree without changes is warned of secrets that the latest commit has declassified.
  public var warnsOfLatestCommit: Bool = false

  /// - Parameter tree: throws if a commit exists but can't be read.
  public init(
    by authors: [String]?, allowsPrune: Bool = false, isFirst: Bool = false,
    afterPublished isPublished: Bool = false,
    _ tree: @escaping (Int) throws -> SourceTree?
  ) {
    self.authors = authors
    self.isPublished = isPublished
    self.allowsPrune = allowsPrune
    waivers = allowsPrune ? [.prune] : []
    self.isFirst = isFirst
    self.tree = tree
  }

  /// - Parameters:
  ///   - signer: the signer of the commit, if signatures are required. The author's name is no
  ///     proof, since the committer chooses it.
  ///   - isFirst: true if the source has not published any keys, so that none can be deleted.
  ///   - isPublished: true if `tree(1)` is published, even if this version of the program would
  ///     refuse it.
  ///   - carried: the commits that were refused after `tree(1)`, newest first.
  ///   - facts: the metadata of the same commits as `tree`. Those that do not compile count as
  ///     refused.
  ///   - tree: throws if a commit exists but can't be read.
  public init(
    of commit: CommitFacts, signedBy signer: Signer? = nil, isFirst: Bool = false,
    afterPublished isPublished: Bool = false, carrying carried: [CarriedCommit] = [],
    facts: @escaping (Int) throws -> CommitFacts? = { _ in nil },
    _ tree: @escaping (Int) throws -> SourceTree?
  ) {
    self.init(
      by: signer?.addresses ?? [commit.author.email], isFirst: isFirst,
      afterPublished: isPublished, tree)
    self.commit = commit.commit
    isMerge = commit.parents.count > 1
    self.carried = carried
    self.facts = facts
    consent(to: commit.trailers)
  }

  /// Takes the consents from some trailers.
  package mutating func consent(to trailers: [CommitFacts.Trailer]) {
    allowsPrune = isFirst || PruneStage.isAllowed(by: trailers)
    waivers = Waiver.all(in: trailers)
    allowsPlaintext = waivers.contains(.plaintext)
  }

  var isExemptFromMistakes: Bool { isFirst || mayAddMistakes || mayLoseLayers || isExemptRollback }

  /// The history of a tree without an author or earlier commits.
  public static var none: CommitHistory { CommitHistory(by: nil) { _ in nil } }

  /// Returns an error if the commit removes a configsync.yaml that says where the keys live.
  /// Without this file the keys would move, and files outside of `root` would be published.
  ///
  /// - Parameter last: what `last(before:from:looksBack:_:by:)` found.
  func losingSettings(_ tree: SourceTree, after last: Last) -> Diagnostic? {
    guard !isFirst, !tree.hasSettings else { return nil }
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
    guard !isFirst, let before = try? self.tree(1),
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
      guard let tree = found, tree.hasSettings || !isAdopted || isPublished else { return .nothing }
      isAdopted = tree.hasSettings
      let old = readSettings(tree)
      isAsked = isAsked || (old?.looksBack ?? true)
      // A commit that does not compile was refused, and then the rules of the commit before it
      // still apply. To find out, this commit is compiled even if it has no rules, unless it is
      // known to be published or the new tree is not committed yet.
      if !isAsked, isPublished || authors == nil { return .nothing }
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
