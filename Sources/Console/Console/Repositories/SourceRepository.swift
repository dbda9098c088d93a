import Checkout
import Compiler
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import Synchronization

/// The console's own clone of a source's repository. It does one piece of work at a time.
actor SourceRepository {
  /// The repository as of the last fetch.
  struct Known: Sendable {
    /// The branches other than the followed one.
    var branches: [String] = []
    var followed = ""
    /// The source's name in the newest configsync.yaml that could be read.
    var name: String?
    /// The namespaces under `layers` in that file, in its order.
    var environments: [String] = []
    /// The newest commits of the followed branch, newest first.
    var recent: [CommitFacts] = []
  }

  nonisolated let source: DaemonFile.Source
  nonisolated let forge: FeedbackDestination?
  nonisolated let pages: ForgePages?
  private nonisolated let last = Mutex(Known())
  private let folder: String
  private let cache = CompileCache()
  private var clone: BranchClone?
  private var proposals: [Proposal] = []
  /// The times of the last hour's attempts to open a pull request.
  private var attempts: [ContinuousClock.Instant] = []
  /// The work that waits for its turn; nil while none is under way.
  private var queue: [CheckedContinuation<Void, Never>]?

  init(_ source: DaemonFile.Source, of file: DaemonFile, in folder: String) {
    (self.source, self.folder) = (source, folder + "/source-" + source.name)
    forge = file.pullRequests.first { $0.source == source.name }
    let kinds = (file.pullRequests + file.statuses).filter { $0.source == source.name }.compactMap(
      \.api?.kind)
    pages = ForgePages(ofRepositoryAt: source.url, kinds.first, directory: source.directory)
  }

  nonisolated var known: Known { last.withLock { $0 } }

  /// The source's name in the store; empty until the first fetch if the repository names it.
  nonisolated var name: String { known.name ?? source.name }

  func fetch() async throws -> Known {
    _ = try await inTurn(fetch)
    return known
  }

  /// - Precondition: `only`, the source's filter, matches the key.
  func origins(of key: ConfigPath, in files: LiveFiles, only: KeyFilter) async throws
    -> [Explanation.Step]
  {
    try await withTree(of: files, only: only) { tree in
      // The files are found by the repository's prefix, which a filter would narrow.
      explain(key, in: tree, compileValues(tree, cache: cache)).first?.steps ?? []
    }
  }

  /// - Precondition: `only`, the source's filter, matches the keys.
  func descriptions(of keys: [ConfigPath], in files: LiveFiles, only: KeyFilter) async throws
    -> [KeyDescription]
  {
    try await withTree(of: files, only: only) { tree in
      KeyCatalog(of: tree, cache: cache, only: only).map { keys.map($0.describe) } ?? []
    }
  }

  /// Returns no elements if the files can't be reconstructed.
  private func withTree<Element>(
    of files: LiveFiles, only: KeyFilter, read: (SourceTree) -> [Element]
  ) async throws -> [Element] {
    try await inTurn { clone in
      if try !([files.commit] + files.reverts).allSatisfy(clone.repository.holds) {
        _ = try await fetch(clone)
      }
      let history = FileHistory(
        of: GitConfigSource(clone.repository), cache: cache.publishing(only: only))
      guard let tree: SourceTree = try await history.tree(of: files) else { return [] }
      return read(tree)
    }
  }

  /// Returns a refusal with the lines that its record withholds, if the clone has the commit and is idle.
  ///
  /// It neither fetches nor waits, so that a slow remote does not delay the list of commits.
  func quote(_ refusal: RefusalRecord) -> RefusalRecord {
    guard queue == nil, let clone, refusal.findings.allSatisfy({ $0.lines == nil }) else {
      return refusal
    }
    defer { clone.repository.closeFiles() }
    var quoted: RefusalRecord = refusal
    // A finding is still true without its lines.
    if let tree = try? clone.repository.tree(of: refusal.facts.commit) { quoted.quote(from: tree) }
    return quoted
  }

  /// Returns the keys of a commit, with their secrets redacted; nil if it no longer compiles.
  func keys(of files: LiveFiles, only: KeyFilter) async throws -> KeySpace? {
    try await inTurn { clone in
      // Only the first use fetches: a commit that a rewrite has removed would not come.
      if known.recent.isEmpty { _ = try await fetch(clone) }
      return try await FileHistory(
        of: GitConfigSource(clone.repository), cache: cache.publishing(only: only)
      ).keys(of: files)
    }
  }

  /// Seals a value for the place at which the followed branch would define a key. It keeps nothing.
  func seal(_ plaintext: [UInt8], for key: String) async throws -> SealedValue {
    try await inTurn { clone in
      let secret = EnteredSecret { _ in plaintext }
      var request = KeyRequest(assignments: [.init(key: key, value: .secret)])
      request.allowsNewKeys = true
      var sealed: SealedValue?
      let tree: SourceTree = try await clone.repository.tree(of: fetch(clone))
      _ = try Proposal.edit(request, in: tree, cache: cache) { file, path, tree, type in
        if let tool: String = file.otherReader, file.secrets.isEmpty {
          throw ConsoleError(
            .impossible,
            "\(tool) may read \(file.path), and can't decrypt sealed values. Seal its first secret in a clone."
          )
        }
        let value: SealedValue = try secret.sealed(
          as: type ?? .string, scope: nil, at: path, in: file, of: tree)
        sealed = value
        return value
      }
      guard let sealed else { throw Proposal.invalidBranch }
      return sealed
    }
  }

  /// Returns the verdict on the values that a proposal copies. It is not kept, since instances change it at any time.
  func verdict(on proposal: Proposal, in session: ClusterSession) async throws -> CopyVerdict {
    let writers = proposal.writers
    return try await inTurn { clone in
      CopyVerdict.worst(
        of: try await CopyVerdict.all(on: writers, in: session, clone: clone.repository),
        on: writers)
    }
  }

  /// Writes and judges a commit in the clone. The repository itself does not change.
  func prepare(
    _ wish: Proposal.Wish, by author: String, after live: LiveFiles,
    of stored: StoredSource
  ) async throws
    -> Proposal
  {
    try await inTurn { clone in
      var order = Proposal.Order(
        wish: wish, author: author, live: live, tip: try await fetch(clone),
        only: stored.status.scope.only)
      if case .merge(let branch) = wish {
        order.merged = try clone.repository.resolve("refs/heads/" + branch)
      }
      var proposal: Proposal? = proposals.last { $0.order == order }
      // A rollback also depends on the time, so it is planned again.
      if try await proposal?.facts != stored.facts() || proposal?.isRollback == true {
        proposal = nil
      }
      let made: Proposal =
        if let proposal { proposal } else {
          try await Proposal(
            order, of: stored, in: clone.repository,
            cache.publishing(only: order.only))
        }
      if proposal == nil { proposals = (proposals + [made]).suffix(ConsoleLimits.proposals) }
      return made
    }
  }

  /// Pushes a prepared commit to a new branch, and returns the page of its pull request. A repeated call
  /// returns the same page.
  func open(_ commit: String, by author: String) async throws -> String {
    guard let forge, let api = forge.api else {
      throw ConsoleError(.forbidden, "The console has no token for this source's Git provider.")
    }
    return try await inTurn { clone in
      guard
        let index = proposals.firstIndex(where: {
          $0.verdict.facts.commit.text == commit && $0.order.author == author
            && $0.order.merged == nil && $0.keys != nil
        })
      else { throw ConsoleError(.impossible, "This preview is out of date. Reload the page.") }
      let facts = proposals[index].verdict.facts
      let draft = PullRequestDraft(
        of: facts, into: known.followed, purpose: proposals[index].purpose)
      let branch: String = draft.branch
      let sender = try RequestSender(authorities: forge.authoritiesFile)
      let client = ForgeClient(api, token: try await forge.token(), by: sender)
      // If the provider doesn't answer, the second request reports that.
      if let url: String = try? await draft.duplicate(at: client)?.url {
        return url
      }
      attempts.removeAll { $0 < .now - .seconds(3600) }
      guard attempts.count < ConsoleLimits.pullRequestsAnHour else {
        throw ConsoleError(
          .tooMany,
          "Rate limit exceeded: the console opens at most \(ConsoleLimits.pullRequestsAnHour) pull requests an hour. Use a clone."
        )
      }
      attempts.append(.now)
      try await clone.push(facts.commit, as: branch)
      do {
        // If the review can't be requested, the description and the status still name the reviewers.
        return try await draft.open(
          at: client,
          remark: facts.hasRevertTitle ? " (for \(oneLine(facts.author.name, bytes: 50)))" : "",
          text: proposals[index].description(for: api.kind, branch: branch),
          review: proposals[index].advice.review
        ).url
      } catch {
        throw ConsoleError(
          .unavailable, "Pushed the branch \(branch), but can't open a pull request: \(error)")
      }
    }
  }

  private func fetch(_ clone: BranchClone) async throws -> CommitID {
    let (tip, branches) = try await clone.fetch(following: source.branch)
    let followed = try await clone.branch(named: source.branch)
    let history: GitConfigSource = GitConfigSource(clone.repository)
    var recent: [CommitFacts] = []
    for commit in try await history.firstParents(
      from: tip, until: nil, limit: ConsoleLimits.branchCommits)
    {
      recent.append(try await history.facts(of: commit))
    }
    let settings: Settings? = readSettings(try clone.repository.tree(of: tip))
    let name: String? = source.name.isEmpty ? settings?.name : nil
    last.withLock {
      $0 = Known(
        branches: branches.filter { $0 != followed }, followed: followed, name: name ?? $0.name,
        environments: settings?.namespaces ?? $0.environments, recent: recent)
    }
    return tip
  }

  private func inTurn<Value>(_ work: (BranchClone) async throws -> Value) async throws -> Value {
    guard queue?.count ?? 0 < ConsoleLimits.repositoryQueue else {
      throw ConsoleError(.unavailable, "The repository is busy or not responding. Retry later.")
    }
    if queue == nil { queue = [] } else { await withCheckedContinuation { queue?.append($0) } }
    defer { if queue?.isEmpty == false { queue?.removeFirst().resume() } else { queue = nil } }
    try Task.checkCancellation()
    var credentials = source.credentials
    // The reconciler's token need not allow a push.
    if let forge, source.url.hasPrefix("https://") {
      credentials.githubApp = forge.githubApp?.scoped(to: .pushing)
      credentials.passwordFile = forge.githubApp == nil ? forge.secretFile : nil
    }
    let opened =
      try clone
      ?? BranchClone(of: source.url, with: credentials, in: folder, directory: source.directory)
    clone = opened
    defer { opened.repository.closeFiles() }
    return try await work(opened)
  }
}

extension FeedbackDestination {
  fileprivate var api: StatusAddress? { if case .status(let api, _) = address { api } else { nil } }
}
