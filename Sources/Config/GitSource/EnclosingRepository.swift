import HostSystem

/// The repository whose working tree contains a directory, unless that directory is a repository itself.
package struct EnclosingRepository {
  /// The top of the working tree.
  package let top: String
  /// The directory's path from `top`.
  package let path: String
  private let repository: GitRepository

  /// - Parameter directory: must exist.
  package init?(of directory: String) {
    guard FileStatus(path: directory + "/.git") == nil,
      let repository: GitRepository = try? GitRepository(directory),
      let top: String = repository.workingDirectory,
      let path: String = repository.pathInWorkingTree(of: directory), !path.isEmpty
    else { return nil }
    self.repository = repository
    self.top = top
    self.path = path
  }

  /// Returns true if the index has a file in the directory. An empty directory of a submodule has none.
  package func tracksFiles() throws(GitError) -> Bool {
    try repository.trackedFiles().contains { $0.path.utf8.starts(with: (path + "/").utf8) }
  }
}
