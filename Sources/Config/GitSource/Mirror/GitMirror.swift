import CLibGit2
public import ConfigModel
import Crypto
import Foundation
import HostSystem
import TextCoding

/// A bare copy of a remote repository. Only one process at a time may write to it.
///
/// Git runs in a process of its own and fetches into the reference `incoming`. The mirror serves
/// the commit of the reference `tracked`, and moves it only after a complete fetch. If a fetch
/// fails, the mirror serves the same commit as before.
public actor GitMirror {
  /// Limits of a fetch. If one is exceeded, the fetch fails.
  public struct Limits: Hashable, Sendable {
    /// Longest duration of a fetch. A server may need many minutes to make the pack of a large
    /// repository. If an http server or an ssh connection is silent, the fetch fails sooner.
    public var deadline = Duration.seconds(1800)
    /// Largest pack, in bytes.
    public var packBytes = 4 << 30

    public init() {}
  }

  /// The reference that a fetch writes.
  static let incoming = "refs/configsync/incoming"
  /// The reference whose commit is served.
  private static let tracked = "refs/configsync/tracked"
  /// Time without a fetch before the mirror is tidied, so that tidying does not delay the use of a
  /// new commit.
  private static let quietTime = Duration.seconds(1)
  static let configurationDeadline = Duration.seconds(10)
  /// The exit code of `flock` if another fetch holds the lock.
  static let busyCode: Int32 = 75

  public nonisolated let repository: GitRepository
  /// The name of the branch or tag that is followed; `HEAD` for the remote's default branch, and
  /// nil for a commit.
  public nonisolated let branch: String?
  let remote: GitRemote
  let credentials: GitCredentials
  private let revision: Revision
  let limits: Limits
  private let depth: Int?
  private let reportSharedName: @Sendable () -> Void
  private let warn: @Sendable (String) -> Void
  let folder: String
  private var lock: FolderLock
  private var tidying: Task<Void, Never>?
  private var isTidying = false
  private var hasFetched: Bool = false
  private var integrity: IntegritySchedule = IntegritySchedule()
  /// True from a failed integrity check until the repository has been replaced.
  private var isCorrupt: Bool = false
  /// The commit that was served when `deepen` last fetched the missing history.
  private var deepened: CommitID?
  /// `refs/heads/` or `refs/tags/`, whichever has the followed name; nil before the first fetch.
  private var space: String?
  /// The error of the last fetch that failed; nil if none has failed since the last success.
  public private(set) var failure: GitError?

  /// A revision of the remote that the mirror follows.
  private enum Revision {
    /// The remote's default branch.
    case head
    /// A branch or a tag.
    case name(String)
    case commit(CommitID)
  }

  /// Opens the mirror of a remote revision, and creates it if it is missing. Does not fetch.
  ///
  /// - Parameters:
  ///   - revision: a branch or tag, a whole commit id, or `HEAD` for the remote's default branch.
  ///   - folder: the folder of all mirrors; created if it is missing.
  ///   - directory: the source's directory. Each has its own mirror, so that no source waits for another.
  ///   - only: the entries of the source's filter, for the same reason.
  ///   - depth: the number of newest commits that the first fetch gets; nil for all. `deepen`
  ///     fetches the older ones.
  ///   - reportSharedName: called by the first fetch if the remote has both a branch and a tag of
  ///     this name. The branch is followed.
  ///   - warn: gets a line of text when a corrupt mirror has been replaced.
  /// - Throws: `GitError` if `revision` is no valid name, the folder can't be used, or another
  ///   process uses the mirror.
  public init(
    of remote: GitRemote, following revision: String = "HEAD", with credentials: GitCredentials,
    in folder: String, directory: SourceDirectory = .root, only: [String] = [],
    limits: Limits = Limits(),
    depth: Int? = nil,
    reportSharedName: @escaping @Sendable () -> Void = {},
    warn: @escaping @Sendable (String) -> Void = { _ in }
  ) throws(GitError) {
    self.depth = depth
    self.reportSharedName = reportSharedName
    self.warn = warn
    self.remote = remote
    self.credentials = credentials
    self.limits = limits
    self.revision = try GitMirror.parse(revision)
    branch =
      switch self.revision {
      case .head: "HEAD"
      case .name(let name): name.hasPrefix("refs/heads/") ? String(name.dropFirst(11)) : name
      case .commit: nil
      }
    let identity: String = ([remote.url, revision, directory.path].compactMap(\.self) + only)
      .joined(separator: "\n")
    let path = folder + "/" + GitMirror.fileName(for: identity)
    try GitMirror.makeDirectory(path)
    self.folder = path
    lock = try FolderLock(path + "/configsync.lock")
    repository = try GitRepository.bare(at: path + "/repository.git", directory: directory)
  }

  /// Creates the directory of a mirror or clone, which a work tree around it ignores.
  static func makeDirectory(_ path: String) throws(GitError) {
    do {
      try FileManager.default.createDirectory(
        atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    } catch {
      throw .failed(operation: "create '\(path)'", reason: error.localizedDescription)
    }
    // If the directory can't be written, the fetch reports that.
    try? GitIgnore.ignoreAll(in: path)
  }

  /// Returns a file name that identifies a string without revealing it.
  static func fileName(for text: String) -> String {
    SHA256.hash(data: Data(text.utf8)).prefix(12).hexadecimal
  }

  /// True if the mirror follows a commit or a tag. That may be unknown before the first fetch.
  private var isPinned: Bool {
    guard let branch else { return true }
    return space == "refs/tags/" || branch.hasPrefix("refs/tags/")
  }

  /// Creates the mirror again, without commits, if its folder was removed, for example when an
  /// operator clears caches.
  ///
  /// - Throws: `GitError` if that fails, or if another process uses the new folder already.
  private func restoreFolder() throws(GitError) {
    let files = FileManager.default
    guard
      !lock.isAt(folder + "/configsync.lock")
        || !files.fileExists(atPath: repository.path + "/HEAD")
    else { return }
    try GitMirror.makeDirectory(folder)
    if !lock.isAt(folder + "/configsync.lock") {
      lock = try FolderLock(folder + "/configsync.lock")
    }
    _ = try GitRepository.bare(at: repository.path)
    (deepened, space) = (nil, nil)
  }

  private static func parse(_ text: String) throws(GitError) -> Revision {
    precondition(git_libgit2_init() > 0, "libgit2 starts")
    if text == "HEAD" { return .head }
    if let commit = CommitID(text) { return .commit(commit) }
    guard !text.hasPrefix("-"), git_reference_is_valid_name("refs/heads/" + text) == 1 else {
      throw .failed(operation: "follow '\(text)'", reason: "it is not a valid branch or tag name")
    }
    return .name(text)
  }

  /// The commit that is served; nil before the first fetch.
  public nonisolated func tip() throws(GitError) -> CommitID? {
    try GitMirror.tip(of: repository)
  }

  private static func tip(of repository: GitRepository) throws(GitError) -> CommitID? {
    guard repository.hasReference(GitMirror.tracked) else { return nil }
    do {
      return try repository.resolve(GitMirror.tracked)
    } catch .unknownRevision {
      return nil
    }
  }

  /// Fetches the newest commit and serves it from then on. A corrupt mirror is fetched again.
  ///
  /// - Throws: `GitError` or `CancellationError`. The mirror then serves the same commit as before.
  public func fetch() async throws -> CommitID {
    do {
      let tip: CommitID = try await fetchOrReplace()
      failure = nil
      if !hasFetched, isPinned { removeOldPinnedMirrors() }
      hasFetched = true
      await repackIfDue()
      return tip
    } catch let error as GitError {
      failure = error
      throw error
    }
  }

  /// Fetches the mirror again if a read has failed because the mirror is corrupt.
  ///
  /// - Returns: true if the mirror was replaced, so that the read can be retried.
  /// - Throws: `GitError` or `CancellationError`.
  package func repair() async throws -> Bool {
    guard repository.objects.hasFailed, try await detectCorruption() else { return false }
    _ = try await fetch()
    return true
  }

  private func fetchOrReplace() async throws -> CommitID {
    await pauseTidying()
    repository.closeFiles()
    try restoreFolder()
    let hasReadFailed: Bool = repository.objects.hasFailed
    if isCorrupt { return try await replace() }
    if hasReadFailed, try await detectCorruption() { return try await replace() }
    do {
      let tip: CommitID = try await fetchTip(into: repository)
      if !hasReadFailed { integrity.noteSuccess() }
      return tip
    } catch let error as GitError {
      // Git's message does not reliably say on which side the fault is.
      guard try await detectCorruption() else { throw error }
      return try await replace()
    }
  }

  /// Checks the mirror after a failure, unless it was checked too recently.
  private func detectCorruption() async throws -> Bool {
    guard integrity.noteFailure(at: .now) else { return false }
    await pauseTidying()
    repository.objects.forgetFailures()
    isCorrupt = try await !isIntact()
    return isCorrupt
  }

  /// Fetches into a new repository, which replaces the corrupt one only once it is complete. Until
  /// then, everything that is still readable is served.
  private func replace() async throws -> CommitID {
    try removeLeftovers()
    // The next fetch removes whatever is left if this fails.
    defer { try? FileManager.default.removeItem(atPath: replacementPath) }
    let tip: CommitID = try await fetchTip(into: GitRepository.bare(at: replacementPath))
    try repository.replace(withRepositoryAt: replacementPath)
    repository.objects.forgetFailures()
    deepened = nil
    isCorrupt = false
    warn("the mirror of \(remote.host) in '\(folder)' was corrupt and has been fetched again")
    return tip
  }

  private func fetchTip(into target: GitRepository) async throws -> CommitID {
    if target === repository { try removeLeftovers() }
    let served: CommitID? = try GitMirror.tip(of: target)
    let tip: CommitID
    if case .commit(let commit) = revision, try target.holds(commit) {
      tip = commit
    } else if let depth, served == nil {
      do {
        tip = try await fetch(with: ["--depth=\(depth)"], into: target)
      } catch GitError.failed(_, let reason) where reason.contains("shallow") {
        // The server does not support shallow fetches.
        tip = try await fetch(with: [], into: target)
      }
    } else {
      tip = try await fetch(with: [], into: target)
    }
    if served != tip { try target.setReference(GitMirror.tracked, to: tip) }
    return tip
  }

  /// Fetches the history that a shallow fetch has left out. The served commit stays the same.
  ///
  /// - Returns: false if no history is missing, or if it was fetched already for the served commit.
  ///   After true, the repository may give other answers about its history than before.
  /// - Throws: `GitError` or `CancellationError`.
  public func deepen() async throws -> Bool {
    let tip = try tip()
    guard try !repository.shallowCommits().isEmpty, deepened == nil || deepened != tip else {
      return false
    }
    await pauseTidying()
    try removeLeftovers()
    let newest = try await fetch(with: ["--unshallow"], into: repository)
    // Git completes only the history of the commit that the remote names at this moment. The served
    // commit is another one if the branch was rewritten, and its history may still be cut.
    guard try repository.shallowCommits().isEmpty || newest == tip else {
      throw GitError.failed(
        operation: "fetch from \(remote.host)",
        reason: "the branch moved while its history was being fetched")
    }
    deepened = tip
    return true
  }

  /// Fetches a commit that the followed branch may lack. The served commit stays the same.
  ///
  /// - Returns: false if the remote doesn't have it.
  package func fetch(commit: CommitID) async throws -> Bool {
    await pauseTidying()
    try removeLeftovers()
    do {
      try await fetch([commit.text], [], into: repository)
      return true
    } catch GitError.remoteLacks {
      return false
    }
  }

  /// Fetches into `incoming`, and returns its commit, which is not served yet.
  private func fetch(with options: [String], into target: GitRepository) async throws -> CommitID {
    switch revision {
    case .head: try await fetch(["HEAD"], options, into: target)
    case .commit(let commit): try await fetch([commit.text], options, into: target)
    case .name(let name): try await fetch(name: name, options, into: target)
    }
    do {
      return try target.resolve(GitMirror.incoming)
    } catch {
      // Swift 6.2 generates invalid code for a pattern that catches only some typed errors.
      guard case .unknownRevision = error else { throw error }
      throw GitError.failed(
        operation: "fetch from \(remote.host)", reason: "the reference is not a commit")
    }
  }

  /// Waits for tidying that has begun, and cancels tidying that still waits for a quiet moment.
  private func pauseTidying() async {
    if isTidying { await tidying?.value } else { tidying?.cancel() }
  }

  private func repackIfDue() async {
    let packs: Int = packCount
    guard packs >= GitMirror.packsBeforeRepacking else { return }
    guard packs < GitMirror.packLimit else { return await repack() }
    // Detached, so that it does not count as progress of the caller's `Watchdog`.
    tidying = Task.detached { [weak self] in
      do { try await Task.sleep(for: GitMirror.quietTime) } catch { return }
      await self?.tidy()
    }
  }

  private func tidy() async {
    guard !Task.isCancelled else { return }
    isTidying = true
    defer { isTidying = false }
    await repack()
  }

  /// Fetches the branch `name`, or the tag if there is no such branch.
  private func fetch(name: String, _ options: [String], into target: GitRepository) async throws {
    for exact in ["refs/heads/", "refs/tags/"] where name.hasPrefix(exact) {
      return try await fetch([name], options, into: target)
    }
    // Once a branch was followed, a tag of the same name must not replace it: people who may not
    // push the branch may be allowed to push tags.
    let kind = folder + "/kind"
    let known = space ?? kindOnDisk(kind)
    let isKindLost: Bool = known == nil && FileManager.default.fileExists(atPath: kind)
    let spaces = known.map { [$0] } ?? ["refs/heads/"] + (isKindLost ? [] : ["refs/tags/"])
    for (index, candidate) in spaces.enumerated() {
      do {
        try await fetch([candidate + name], options, into: target)
        if known == nil {
          do {
            try candidate.write(toFile: kind, atomically: true, encoding: .utf8)
          } catch {
            throw GitError.failed(operation: "write '\(kind)'", reason: error.localizedDescription)
          }
        }
        if space == nil, candidate == "refs/heads/", await remoteHas("refs/tags/" + name) {
          reportSharedName()
        }
        if space == nil, known == "refs/tags/", await remoteHas("refs/heads/" + name) {
          warn("'\(name)' is now also a branch; still following the tag. Use a full 'refs/' name")
        }
        space = candidate
        return
      } catch let error as GitError {
        guard case .remoteLacks = error else { throw error }
        if isKindLost {
          throw GitError.failed(
            operation: "read '\(kind)'",
            reason: "it is corrupt, and there is no branch '\(name)': to follow a tag, remove it")
        }
        if index == spaces.count - 1 { throw GitError.remoteLacks(name: name, host: remote.host) }
      }
    }
  }

  /// Reads from a file whether a branch or a tag was followed before: `refs/heads/` or
  /// `refs/tags/`, and nil before the first fetch or if the file is corrupt.
  private func kindOnDisk(_ path: String) -> String? {
    let kind: String? = try? String(contentsOfFile: path, encoding: .utf8)
    return kind.flatMap { ["refs/heads/", "refs/tags/"].contains($0) ? $0 : nil }
  }
}
