import ConfigModel
import Foundation

/// The upkeep of a mirror's files: repacking, leftovers of killed processes, and corruption.
extension GitMirror {
  /// Runs `body` with a temporary mirror that has the whole history. This one stays free to fetch.
  package func withCompleteCopy(_ body: @Sendable (GitMirror) async throws -> Void) async throws {
    ScratchFolder.removeAbandoned(in: folder)
    let scratch = try ScratchFolder(in: folder)
    defer { withExtendedLifetime(scratch) {} }
    let copy = try GitMirror(
      of: remote, following: try branch ?? tip()?.text ?? "HEAD", with: credentials,
      in: scratch.path, directory: repository.directory, limits: limits)
    _ = try await copy.fetch()
    try await body(copy)
  }

  /// Number of packs from which the mirror is repacked at the next quiet moment. Each fetch that
  /// brings a commit adds one.
  static let packsBeforeRepacking: Int = 16
  /// Number of packs from which a fetch repacks before it returns: fetches may never pause, and
  /// `apply` exits before a quiet moment.
  static let packLimit: Int = 32
  /// Number of mirrors of single commits or tags that are kept for a remote, besides those in use.
  static let pinnedMirrorLimit: Int = 4
  /// Arguments of Git that fail if a repository has a broken reference or a missing or corrupt
  /// object.
  static let integrityCheck: [String] = ["fsck", "--full", "--no-dangling", "--no-progress"]

  /// The repository into which a corrupt mirror is fetched again.
  var replacementPath: String { folder + "/replacement.git" }

  var packCount: Int {
    GitMirror.names(in: repository.path + "/objects/pack").count { $0.hasSuffix(".pack") }
  }

  /// Merges the small packs. Large ones stay, so the cost follows the new objects.
  func repack() async {
    // After a failure the mirror still works, and the next fetch triggers another attempt.
    _ = try? await git(
      ["repack", "-d", "-n", "--quiet", "--geometric=2", "--no-write-bitmap-index"],
      for: "repack the mirror", Client(GitClientFile(for: remote)))
  }

  /// Returns false if Git finds the mirror corrupt, or can't complete the check. A false alarm only
  /// costs a download.
  ///
  /// - Throws: `CancellationError`.
  func isIntact() async throws -> Bool {
    let outcome: ChildProgram.Outcome? = try? await git(
      GitMirror.integrityCheck, for: "check the mirror", Client(GitClientFile(for: remote)))
    try Task.checkCancellation()
    return outcome?.code == 0 || outcome?.code == GitMirror.busyCode
  }

  /// Removes the temporary files and locks that a killed fetch or repack has left. None of them is
  /// in use, because the mirror belongs to this process and Git is not running.
  ///
  /// If a lock can't be removed, the next fetch fails and reports it.
  ///
  /// - Throws: `GitError` if a fetch that an earlier process has started is still running.
  func removeLeftovers() throws(GitError) {
    let running = try FolderLock(
      folder + "/fetch.lock", "a previous fetch is still running; retry when it has finished")
    defer { withExtendedLifetime(running) {} }
    let path: String = repository.path
    let packs: Set<String> = Set(GitMirror.names(in: path + "/objects/pack"))
    GitMirror.remove(in: path + "/objects/pack") { name in
      // A fetch protects its pack with a `.keep` file, and writes the index last.
      name.hasPrefix("tmp_") || name.hasPrefix(".tmp-") || name.hasSuffix(".keep")
        || name.hasSuffix(".pack") && !packs.contains(name.dropLast("pack".count) + "idx")
    }
    GitMirror.remove(in: path + "/objects") {
      $0.hasPrefix("incoming-") || $0.hasPrefix("tmp_objdir-")
    }
    GitMirror.remove(in: path) { $0.hasSuffix(".lock") || $0.hasPrefix("shallow_") }
    GitMirror.remove(in: path + "/refs/configsync") { $0.hasSuffix(".lock") }
    try? FileManager.default.removeItem(atPath: replacementPath)
  }

  /// Marks this mirror as that of one commit or tag, and removes the least recently used such mirrors
  /// of the remote. A pipeline that applies each commit by its id would otherwise leave one for each.
  ///
  /// Errors are ignored, since they only leave a mirror in place.
  func removeOldPinnedMirrors() {
    let files: FileManager = .default
    let marker: String = "/pinned-" + GitMirror.fileName(for: remote.url)
    try? Data().write(to: URL(filePath: folder + marker))
    let parent: String = URL(filePath: folder).deletingLastPathComponent().path
    let pinned: [(used: Date, path: String)] = GitMirror.names(in: parent).compactMap { name in
      let path: String = parent + "/" + name
      let used = try? files.attributesOfItem(atPath: path + marker)[.modificationDate] as? Date
      return used.map { ($0, path) }
    }
    for mirror in pinned.sorted(by: >).dropFirst(GitMirror.pinnedMirrorLimit) {
      guard let lock = try? FolderLock(mirror.path + "/configsync.lock") else { continue }
      withExtendedLifetime(lock) { try? files.removeItem(atPath: mirror.path) }
    }
  }

  private static func names(in directory: String) -> [String] {
    (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
  }

  private static func remove(in directory: String, where isLeftover: (String) -> Bool) {
    for name in names(in: directory) where isLeftover(name) {
      try? FileManager.default.removeItem(atPath: directory + "/" + name)
    }
  }
}
