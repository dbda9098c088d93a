import CLibGit2
public import ConfigModel
import Foundation

extension GitRepository {
  /// Opens the bare repository at `path`, and creates it first if it is missing.
  ///
  /// A corrupt `HEAD` or `config` is written again, since neither holds any state of a mirror.
  static func bare(at path: String, directory: SourceDirectory = .root) throws(GitError)
    -> GitRepository
  {
    if let repository = try? initializeBare(at: path, directory) { return repository }
    // If a removal fails, the second attempt reports the cause.
    for name in ["HEAD", "config", "config.lock"] {
      try? FileManager.default.removeItem(atPath: path + "/" + name)
    }
    if let repository = try? initializeBare(at: path, directory) { return repository }
    try? FileManager.default.removeItem(atPath: path)
    return try initializeBare(at: path, directory)
  }

  /// Replaces the files of this bare repository with those of another, which is moved.
  func replace(withRepositoryAt other: String) throws(GitError) {
    defer { closeFiles() }
    do {
      if FileManager.default.fileExists(atPath: path) {
        try FileManager.default.removeItem(atPath: path)
      }
      try FileManager.default.moveItem(atPath: other, toPath: path)
    } catch {
      throw .failed(operation: "replace '\(path)'", reason: error.localizedDescription)
    }
  }

  private static func initializeBare(at path: String, _ directory: SourceDirectory) throws(GitError)
    -> GitRepository
  {
    var options = git_repository_init_options()
    git_repository_init_options_init(&options, UInt32(GIT_REPOSITORY_INIT_OPTIONS_VERSION))
    options.flags = GIT_REPOSITORY_INIT_MKPATH.rawValue | GIT_REPOSITORY_INIT_BARE.rawValue
    precondition(git_libgit2_init() > 0, "libgit2 starts")
    var repository: OpaquePointer?
    try check(git_repository_init_ext(&repository, path, &options), "create a mirror in '\(path)'")
    git_repository_free(repository)
    return try GitRepository(path, directory: directory)
  }

  /// Returns whether the repository has the commit. Its ancestors may still be missing.
  ///
  /// - Throws: `GitError` if the commit can't be read for another reason than that it is missing.
  public func holds(_ commit: CommitID) throws(GitError) -> Bool {
    try withRepository { repository throws(GitError) in
      var oid = git_oid()
      var held: OpaquePointer?
      git_oid_fromstr(&oid, commit.text)
      let code = git_commit_lookup(&held, repository, &oid)
      if code == GIT_ENOTFOUND.rawValue { return false }
      try check(code, "read a commit")
      git_commit_free(held)
      return true
    }
  }

  /// Returns the commits whose parents a shallow fetch has left out; none if the history is
  /// complete. Git lists them in the file `shallow` (gitrepository-layout(5)).
  ///
  /// - Throws: `GitError` if the file can't be read, because a cut history must not pass for a
  ///   complete one.
  public func shallowCommits() throws(GitError) -> Set<CommitID> {
    let folder = objects.withPointer { repository in
      git_repository_commondir(repository).map { String(cString: $0) }
    }
    let file = (folder ?? path + "/") + "shallow"
    guard FileManager.default.fileExists(atPath: file) else { return [] }
    return try withRepository { _ throws(GitError) in try GitRepository.commits(inShallow: file) }
  }

  private static func commits(inShallow file: String) throws(GitError) -> Set<CommitID> {
    guard let text = try? String(contentsOfFile: file, encoding: .utf8) else {
      // Git removes the file once the history is complete, perhaps just after the check above.
      guard FileManager.default.fileExists(atPath: file) else { return [] }
      throw .failed(
        operation: "read '\(file)'", reason: "the list of shallow commits is unreadable")
    }
    let commits = text.split(separator: "\n").map { CommitID(String($0)) }
    guard !commits.contains(nil) else {
      throw .failed(
        operation: "read '\(file)'",
        reason: "it is corrupt")
    }
    return Set(commits.compactMap(\.self))
  }

  /// Returns true unless the reference is known not to exist. A corrupt one exists.
  func hasReference(_ name: String) -> Bool {
    objects.withPointer { repository in
      var oid = git_oid()
      return git_reference_name_to_id(&oid, repository, name) != GIT_ENOTFOUND.rawValue
    }
  }

  func setReference(_ name: String, to commit: CommitID) throws(GitError) {
    try withRepository { repository throws(GitError) in
      var oid = git_oid()
      var reference: OpaquePointer?
      git_oid_fromstr(&oid, commit.text)
      try check(
        git_reference_create(&reference, repository, name, &oid, 1, nil), "move \(name)")
      git_reference_free(reference)
    }
  }
}
