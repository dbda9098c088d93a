import Compiler
import RecordModel
import Records

extension ConfigSource {
  /// Returns the branch of the store's record, unless this source is on it.
  package func otherBranch(than recorded: String?) -> String? {
    // A remote's default branch has the name 'HEAD' here, and its own name in a clone.
    recorded == branch || branch == "HEAD" || recorded == "HEAD" && followsDefaultBranch
      ? nil : recorded
  }
}

extension SourceReconciler {
  /// Commits searched for the newest configsync.yaml that can be read.
  private static let settingsSearch = 1000

  /// The source as a run finds it at its start.
  struct Opening: Sendable {
    var tip: CommitID
    /// The source's name in the store.
    var name: String
    /// The prefix of the source's keys in the newest commit.
    var prefix: ConfigPath
  }

  /// Determines the source's name and prefix.
  ///
  /// - Throws: `ReconcileError.unnamed`, `.otherBranch` or `.renamed` if a commit that was not judged
  ///   yet would choose the source's name. `UnverifiedMirror` if the first commit must wait for a fetch.
  func open(_ options: ReconcileOptions) async throws -> Opening {
    let tip = try await tip(options)
    let settings = try await settings(at: tip)
    let name: String = try await name(options, declared: settings.name, at: tip)
    do {
      try await verifyMirror(forSource: name)
    } catch let error as UnverifiedMirror {
      await noteUnreadable(error, options)
      throw error
    }
    try await recordingStops(options) {
      guard options.name == nil else {
        // Pipelines apply detached commits, which leave the source on its branch.
        if options.keepsBranch, source.branch != nil, source.branch != "HEAD" {
          try await checkBranch(of: name)
        }
        return
      }
      try await checkName(name)
      if let known = memory.name, known != name {
        throw ReconcileError.renamed(from: known, to: name)
      }
    }
    let only: KeyFilter = options.scope?.only ?? .all
    return Opening(tip: tip, name: name, prefix: only.prefix(within: settings.prefix))
  }

  /// Returns the newest commit.
  ///
  /// - Throws: the source's error if nothing was ever read of it.
  private func tip(_ options: ReconcileOptions) async throws -> CommitID {
    do {
      return try await source.tip()
    } catch let error where !(error is CancellationError) {
      await noteUnreadable(error, options)
      throw error
    }
  }

  /// Records the source's error if its name is known. The caller reports it, even if it can't be recorded.
  private func noteUnreadable(_ error: any Error, _ options: ReconcileOptions) async {
    guard let name: String = options.name ?? memory.name else { return }
    try? await note((.stale, "\(error)"), of: name)
  }

  /// Checks the name in a commit that was not judged yet.
  ///
  /// Such a commit must not choose its source: under a new name the rules of the store's commit would
  /// not apply, and the store's source of that name may follow another branch.
  ///
  /// - Throws: `ReconcileError.unnamed` or `.otherBranch`.
  private func checkName(_ name: String) async throws {
    guard try await !checkBranch(of: name) else { return }
    let others = try await StateReader(target: target, source: name).heads().keys.sorted()
    if !others.isEmpty { throw ReconcileError.unnamed(name, others: others) }
  }

  /// - Returns: false if the store has no source of this name.
  /// - Throws: `ReconcileError.otherBranch`.
  @discardableResult
  private func checkBranch(of name: String) async throws -> Bool {
    let reader = StateReader(target: target, source: name)
    guard let head = try await reader.head() else { return false }
    guard
      let follows: String = source.otherBranch(
        than: try await reader.record(of: head.commit)?.branch)
    else { return true }
    throw ReconcileError.otherBranch(source: name, follows: follows, branch: source.branch)
  }

  /// The relation of this source to the one that the store has under the same name.
  enum Kinship: Sendable { case ours, anothers, unknown }

  /// Compares the store's commit with the source's history.
  ///
  /// - Returns: `unknown` if the store holds a commit that was not fetched yet.
  func kinship(_ opening: Opening, isFresh: Bool) async throws -> Kinship {
    // An earlier run has found out already.
    if memory.name == opening.name { return .ours }
    guard let head = try await RecordReader(target).head(of: opening.name) else { return .ours }
    if !isFresh, try await !source.hasFetched(head.commit) { return .unknown }
    return try await source.isAncestor(head.commit, of: opening.tip) ? .ours : .anothers
  }

  /// Returns the source's name in the store.
  package func name(_ options: ReconcileOptions) async throws -> String {
    if let name = options.name { return name }
    let tip: CommitID = try await source.tip()
    return try await name(options, declared: try await settings(at: tip).name, at: tip)
  }

  /// Returns the name in the options, else the declared one. A repository with the default name means the
  /// store's only source, provided that the store's commit is part of its history.
  private func name(
    _ options: ReconcileOptions, declared: String, at tip: CommitID
  ) async throws -> String {
    if let name = options.name { return name }
    guard declared == Settings().name else { return declared }
    if let known = memory.name { return known }
    let records = RecordReader(target)
    guard try await records.head(of: declared) == nil else { return declared }
    let sources: [String] = try await records.sources()
    guard sources.count == 1, let head = try await records.head(of: sources[0]),
      try await source.hasFetched(head.commit), try await source.isAncestor(head.commit, of: tip)
    else { return declared }
    return sources[0]
  }

  /// Returns the settings of the newest commit whose configsync.yaml can be read, so that a broken file
  /// does not change the source's name.
  private func settings(at tip: CommitID) async throws -> Settings {
    if let known = memory.settings, known.tip == tip { return known.settings }
    var isLasting: Bool = true
    var next: CommitID? = tip
    for _ in 0..<SourceReconciler.settingsSearch {
      guard let commit = next else { break }
      let tree: SourceTree = try await source.tree(of: commit)
      if let settings = readSettings(tree) {
        if isLasting { memory.settings = (tip, settings) }
        return settings
      }
      // An invalid file stays invalid, but an I/O error may pass.
      isLasting = isLasting && (try? tree.file(at: Settings.fileName)?.bytes()) != nil
      next = try await source.facts(of: commit).parents.first
    }
    if isLasting { memory.settings = (tip, Settings()) }
    return Settings()
  }
}
