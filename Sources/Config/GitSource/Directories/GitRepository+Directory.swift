import CLibGit2
package import ConfigModel

extension GitRepository {
  /// The source's directory in the working tree, with a trailing slash; nil for a bare repository.
  package var checkoutDirectory: String? { workingDirectory.map { $0 + directory.prefix } }

  /// Checks that a source's directory has its own settings, so that a mistyped path never counts as an
  /// empty configuration. The repository root needs none.
  package func requireSettings(in tree: SourceTree) throws(GitError) {
    guard let path = directory.path, tree.file(at: "configsync.yaml") == nil else { return }
    throw .noSource(directory: path)
  }

  /// Refuses files that have no `configsync.yaml` of their own, but sources in their subdirectories.
  package func requireSingleSource(in tree: SourceTree) throws(GitError) {
    guard case let names = tree.nestedSources, !names.isEmpty else { return }
    throw .failed(
      operation: "choose a source", reason: "pass --path with one of \(shortList(of: names))")
  }

  /// Returns the ID of the tree object of the source's directory; nil if the commit has no such
  /// directory. A symbolic link or a submodule is not followed.
  func directoryTree(of commit: CommitID, in repository: OpaquePointer) throws(GitError) -> String?
  {
    try directoryTree(below: GitRepository.rootTree(of: commit, in: repository), in: repository)
  }

  func directoryTree(below root: String, in repository: OpaquePointer) throws(GitError) -> String? {
    var tree: String = root
    for name in directory.names {
      guard let entry: Entry = try GitRepository.entry(name, of: tree, in: repository),
        entry.kind == .folder
      else { return nil }
      tree = entry.id
    }
    return tree
  }

  /// Returns the .gitattributes files above the source's directory, with paths from the repository root.
  func enclosingAttributes(of commit: CommitID, in repository: OpaquePointer) throws(GitError)
    -> [(path: String, entry: Entry)]
  {
    guard !directory.isRoot else { return [] }
    var found: [(path: String, entry: Entry)] = []
    var tree: String = try GitRepository.rootTree(of: commit, in: repository)
    for (name, prefix) in zip(directory.names, directory.enclosingPrefixes) {
      if let entry: Entry = try GitRepository.entry(".gitattributes", of: tree, in: repository),
        entry.kind == .file
      {
        found.append((prefix + entry.name, entry))
      }
      guard let next: Entry = try GitRepository.entry(name, of: tree, in: repository),
        next.kind == .folder
      else { break }
      tree = next.id
    }
    return found
  }

  private static func entry(_ name: String, of tree: String, in repository: OpaquePointer)
    throws(GitError) -> Entry?
  {
    try TreeObject(tree, in: repository).entries().first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  static func parents(of commit: CommitID, in repository: OpaquePointer) throws(GitError)
    -> [CommitID]
  {
    try withCommit(commit, in: repository) { handle in
      (0..<git_commit_parentcount(handle)).map { id(git_commit_parent_id(handle, $0)) }
    }
  }
}

extension SourceTree {
  /// The directories with a configsync.yaml; none if the root has one.
  package var nestedSources: [String] {
    let suffix: String = "/configsync.yaml"
    guard file(at: "configsync.yaml") == nil else { return [] }
    return files.filter { $0.path.hasSuffix(suffix) }.map { String($0.path.dropLast(suffix.count)) }
  }
}
