import CLibGit2
import Foundation
import Synchronization

extension GitRepository {
  /// libgit2 can disable its ownership check only for the whole process, so one repository is
  /// opened at a time.
  private static let opening = Mutex(())

  /// - Parameter location: the path as the user wrote it, for errors.
  static func open(path: String, location: String) throws(GitError) -> GitObjects {
    try opening.withLock { _ throws(GitError) in
      var repository: OpaquePointer?
      var code: Int32 = git_repository_open_ext(&repository, path, 0, nil)
      defer { configsync_check_owners(1) }
      // Without `safe.directory`, libgit2 1.5 reports the missing setting instead of the owner.
      if code == GIT_EOWNER.rawValue
        || code == GIT_ENOTFOUND.rawValue && lastReason().contains("safe.directory")
      {
        guard trustsEveryOwner || isTrustedByGit(path) else {
          throw .otherOwner(path: URL(fileURLWithPath: path).standardizedFileURL.path)
        }
        configsync_check_owners(0)
        code = git_repository_open_ext(&repository, path, 0, nil)
      }
      if code == 0, let opened = repository, isBareByWorktreeConfig(opened) {
        code = git_repository_open_bare(&repository, git_repository_path(opened))
        git_repository_free(opened)
      }
      guard code == 0, let repository else {
        let reason: String = lastReason()
        guard reason.contains("objectformat") || reason.contains("object format") else {
          throw .notRepository(path: location, reason: reason)
        }
        throw .failed(operation: "read '\(path)'", reason: "SHA-256 repositories are not supported")
      }
      return GitObjects(repository)
    }
  }

  /// Unlike libgit2, Git accepts `safe.directory` patterns and settings in environment variables.
  private static func isTrustedByGit(_ path: String) -> Bool {
    (try? runGit(["-C", path, "rev-parse", "--git-dir"], to: "read safe.directory"))?.code == 0
  }

  /// Git moves `core.bare` to `config.worktree` for sparse worktrees, and libgit2 1.5 ignores it.
  private static func isBareByWorktreeConfig(_ repository: OpaquePointer) -> Bool {
    let file = String(cString: git_repository_path(repository)) + "config.worktree"
    var configuration: OpaquePointer?
    guard git_config_open_ondisk(&configuration, file) == 0 else { return false }
    defer { git_config_free(configuration) }
    var isBare: Int32 = 0
    return git_config_get_bool(&isBare, configuration, "core.bare") == 0 && isBare != 0
  }

  /// True if the user's or the system's configuration has `safe.directory = *`. libgit2 itself
  /// knows this value only from 1.7 on.
  private static var trustsEveryOwner: Bool {
    var configuration: OpaquePointer?
    guard git_config_open_default(&configuration) == 0 else { return false }
    defer { git_config_free(configuration) }
    var isEvery = false
    git_config_get_multivar_foreach(
      configuration, "safe.directory", nil,
      { entry, found in
        guard let value = entry?.pointee.value, let found else { return 0 }
        // An empty value cancels all values before it.
        let text = String(cString: value)
        let isEvery = found.assumingMemoryBound(to: Bool.self)
        isEvery.pointee = text == "*" || (isEvery.pointee && !text.isEmpty)
        return 0
      }, &isEvery)
    return isEvery
  }
}
