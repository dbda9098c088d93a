import CLibGit2
public import ConfigModel
import Crypto
import Foundation
import Glibc
import HostSystem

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
  /// Moves of `tracked` after which the mirror is tidied at the next quiet moment.
  private static let movesBetweenTidying = 50
  /// Moves of `tracked` after which the mirror is tidied at once, even if fetches never pause.
  private static let mostMoves = 500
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
  let folder: String
  private var lock: FolderLock
  /// Moves of `tracked` since the mirror was tidied last.
  private var moves = 0
  private var tidying: Task<Void, Never>?
  /// True if the folder was removed and no fetch has succeeded since. `repository` may then still
  /// find commits in open files of the removed folder, which the new one lacks.
  private var isAnew = false
  private var isTidying = false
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
  ///   - depth: the number of newest commits that the first fetch gets; nil for all. `deepen`
  ///     fetches the older ones.
  ///   - reportSharedName: called by the first fetch if the remote has both a branch and a tag of
  ///     this name. The branch is followed.
  /// - Throws: `GitError` if `revision` is no valid name, the folder can't be used, or another
  ///   process uses the mirror.
  public init(
    of remote: GitRemote, following revision: String = "HEAD", with credentials: GitCredentials,
    in folder: String, limits: Limits = Limits(), depth: Int? = nil,
    reportSharedName: @escaping @Sendable () -> Void = {}
  ) throws(GitError) {
    self.depth = depth
    self.reportSharedName = reportSharedName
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
    let digest = SHA256.hash(data: Data("\(remote.url)\n\(revision)".utf8))
    let name = digest.prefix(12).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
    let path = folder + "/" + name.joined()
    do {
      try FileManager.default.createDirectory(
        atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    } catch {
      throw .failed(operation: "make '\(path)'", reason: error.localizedDescription)
    }
    self.folder = path
    lock = try FolderLock(path + "/configsync.lock")
    repository = try GitRepository.bare(at: path + "/repository.git")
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
    do {
      try files.createDirectory(
        atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    } catch {
      throw .failed(operation: "make '\(folder)'", reason: error.localizedDescription)
    }
    if !lock.isAt(folder + "/configsync.lock") {
      lock = try FolderLock(folder + "/configsync.lock")
    }
    _ = try GitRepository.bare(at: repository.path)
    (moves, deepened, space, isAnew) = (0, nil, nil, true)
  }

  private static func parse(_ text: String) throws(GitError) -> Revision {
    precondition(git_libgit2_init() > 0, "libgit2 starts")
    if text == "HEAD" { return .head }
    if let commit = CommitID(text) { return .commit(commit) }
    guard !text.hasPrefix("-"), git_reference_is_valid_name("refs/heads/" + text) == 1 else {
      throw .failed(operation: "follow '\(text)'", reason: "it is no name of a branch or tag")
    }
    return .name(text)
  }

  /// The commit that is served; nil before the first fetch.
  public nonisolated func tip() throws(GitError) -> CommitID? {
    do {
      return try repository.resolve(GitMirror.tracked)
    } catch .unknownRevision {
      return nil
    }
  }

  /// Fetches the newest commit and serves it from then on.
  ///
  /// - Throws: `GitError` or `CancellationError`. The mirror then serves the same commit as before.
  public func fetch() async throws -> CommitID {
    do {
      let tip = try await fetchTip()
      failure = nil
      return tip
    } catch let error as GitError {
      failure = error
      throw error
    }
  }

  private func fetchTip() async throws -> CommitID {
    defer { if moves >= GitMirror.movesBetweenTidying { tidyWhenQuiet() } }
    try restoreFolder()
    if case .commit(let commit) = revision, !isAnew, try repository.holds(commit) {
      try repository.setReference(GitMirror.tracked, to: commit)
      return commit
    }
    let tip: CommitID
    if let depth, try self.tip() == nil {
      do {
        tip = try await fetch(with: ["--depth=\(depth)"])
      } catch GitError.failed(_, let reason) where reason.contains("shallow") {
        // The server does not support shallow fetches.
        tip = try await fetch(with: [])
      }
    } else {
      tip = try await fetch(with: [])
    }
    isAnew = false
    if try self.tip() != tip {
      try repository.setReference(GitMirror.tracked, to: tip)
      moves += 1
      if moves >= GitMirror.mostMoves { await tidy() }
    }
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
    let newest = try await fetch(with: ["--unshallow"])
    // Git completes only the history of the commit that the remote names at this moment. The served
    // commit is another one if the branch was rewritten, and its history may still be cut.
    guard try repository.shallowCommits().isEmpty || newest == tip else {
      throw GitError.failed(
        operation: "fetch from \(remote.host)",
        reason: "its branch has moved while the history was fetched")
    }
    deepened = tip
    return true
  }

  /// Fetches into `incoming`, and returns its commit, which is not served yet.
  private func fetch(with options: [String]) async throws -> CommitID {
    // If tidying has begun, wait for its end. If it still waits for a quiet moment, cancel it;
    // `fetchTip` schedules the next one.
    if isTidying { await tidying?.value } else { tidying?.cancel() }
    try removeLeftovers()
    switch revision {
    case .head: try await fetch(["HEAD"], options)
    case .commit(let commit): try await fetch([commit.text], options)
    case .name(let name): try await fetch(name: name, options)
    }
    do {
      return try repository.resolve(GitMirror.incoming)
    } catch GitError.unknownRevision {
      throw GitError.failed(
        operation: "fetch from \(remote.host)", reason: "what it names is no commit")
    }
  }

  private func tidyWhenQuiet() {
    tidying = Task { [weak self] in
      do { try await Task.sleep(for: GitMirror.quietTime) } catch { return }
      await self?.tidy()
    }
  }

  /// Runs `git gc --auto`, which packs the objects of many fetches if Git finds that worthwhile.
  private func tidy() async {
    guard !Task.isCancelled else { return }
    (moves, isTidying) = (0, true)
    defer { isTidying = false }
    do {
      _ = try await git(
        ["gc", "--auto", "--quiet"], for: "tidy the mirror", Client(GitClientFile(for: remote)))
    } catch {
      // A failure does no harm: the mirror works untidied, and is tidied after further moves.
    }
  }

  /// Fetches the branch `name`, or the tag if there is no such branch.
  private func fetch(name: String, _ options: [String]) async throws {
    for exact in ["refs/heads/", "refs/tags/"] where name.hasPrefix(exact) {
      return try await fetch([name], options)
    }
    // Once a branch was followed, a tag of the same name must not replace it: people who may not
    // push the branch may be allowed to push tags.
    let kind = folder + "/kind"
    let known = try space ?? kindOnDisk(kind)
    let spaces = known.map { [$0] } ?? ["refs/heads/", "refs/tags/"]
    for (index, candidate) in spaces.enumerated() {
      do {
        try await fetch([candidate + name], options)
        if known == nil {
          do {
            try candidate.write(toFile: kind, atomically: true, encoding: .utf8)
          } catch {
            throw GitError.failed(operation: "write '\(kind)'", reason: error.localizedDescription)
          }
        }
        if space == nil, candidate == "refs/heads/", await remoteHasTag(name) {
          reportSharedName()
        }
        space = candidate
        return
      } catch let error as GitError {
        guard case .remoteLacks = error else { throw error }
        if index == spaces.count - 1 { throw GitError.remoteLacks(name: name, host: remote.host) }
      }
    }
  }

  /// Reads from a file whether a branch or a tag was followed before: `refs/heads/` or
  /// `refs/tags/`, and nil before the first fetch.
  private func kindOnDisk(_ path: String) throws(GitError) -> String? {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    guard let kind = try? String(contentsOfFile: path, encoding: .utf8),
      ["refs/heads/", "refs/tags/"].contains(kind)
    else {
      throw .failed(
        operation: "read '\(path)'",
        reason: "it does not say whether a branch or a tag is followed: remove the mirror's folder")
    }
    return kind
  }

  /// Removes the temporary files and locks that a killed fetch has left. None of them is in use,
  /// because the mirror belongs to this process and no fetch is running.
  ///
  /// If a lock can't be removed, the next fetch fails and reports it.
  ///
  /// - Throws: `GitError` if a fetch that an earlier process has started is still running.
  private func removeLeftovers() throws(GitError) {
    let path = repository.path
    let running = try FolderLock(
      folder + "/fetch.lock", "an earlier fetch is still running: it ends by itself")
    defer { withExtendedLifetime(running) {} }
    let pack = path + "/objects/pack"
    let files = FileManager.default
    for name in (try? files.contentsOfDirectory(atPath: pack)) ?? [] where name.hasPrefix("tmp_") {
      try? files.removeItem(atPath: pack + "/" + name)
    }
    for name in (try? files.contentsOfDirectory(atPath: path + "/objects")) ?? []
    where name.hasPrefix("incoming-") || name.hasPrefix("tmp_objdir-") {
      try? files.removeItem(atPath: path + "/objects/" + name)
    }
    for name in [
      "shallow.lock", "packed-refs.lock", GitMirror.incoming + ".lock", GitMirror.tracked + ".lock",
    ] {
      try? files.removeItem(atPath: path + "/" + name)
    }
  }
}

/// An exclusive lock on a file (flock(2)), held until `deinit`.
final class FolderLock: Sendable {
  private let descriptor: Int32

  /// Creates the file if it is missing, and locks it.
  ///
  /// - Parameter reason: the error's text if the file is locked already.
  /// - Throws: `GitError` if the file can't be opened, or is locked by another process or by
  ///   another `FolderLock` of this one.
  init(_ path: String, _ reason: String = "another process uses this mirror") throws(GitError) {
    descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      throw .failed(operation: "open '\(path)'", reason: String(cString: strerror(errno)))
    }
    // Swift calls `deinit` after this error, which closes the file. Closing it here, too, could close a
    // file that another thread has just opened.
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      throw .failed(operation: "use '\(path)'", reason: reason)
    }
  }

  /// Returns whether the locked file is still the one at `path`, and was not removed or replaced.
  func isAt(_ path: String) -> Bool {
    guard let held = FileStatus(descriptor: descriptor) else { return false }
    return FileStatus(resolving: path)?.isSameFile(as: held) ?? false
  }

  /// Unlocks the file before closing it. Closing alone might keep the lock: while another thread
  /// starts a program, the new process holds a copy of the descriptor for a moment (flock(2)).
  deinit {
    flock(descriptor, LOCK_UN)
    close(descriptor)
  }
}
