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
    try entries(of: tree, in: repository).first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  // MARK: - Rollbacks

  /// Returns the root tree of `head` with the source's directory as `earlier` has it.
  func restoredDirectory(of earlier: CommitID, onto head: CommitID, in repository: OpaquePointer)
    throws(GitError) -> git_oid
  {
    var restored: git_oid = git_oid()
    git_oid_fromstr(&restored, try existingDirectory(of: earlier, in: repository))
    return try replacingDirectory(of: head, with: restored, in: repository)
  }

  /// Returns the root tree of `head` without the changes that a commit made in the source's directory.
  /// Its changes to other directories stay, and can't conflict.
  ///
  /// - Parameter state: the commit whose directory the changes are taken out of.
  func revertedDirectory(
    of commit: CommitID, from state: CommitID, onto head: CommitID, in repository: OpaquePointer
  ) throws(GitError) -> git_oid {
    guard let parent: CommitID = try GitRepository.parents(of: commit, in: repository).first else {
      throw .missingParent(commit: commit.short)
    }
    var trees: [OpaquePointer?] = []
    defer { for tree in trees { git_tree_free(tree) } }
    for side in [commit, state, parent] {
      var id: git_oid = git_oid()
      var tree: OpaquePointer?
      git_oid_fromstr(&id, try existingDirectory(of: side, in: repository))
      try check(git_tree_lookup(&tree, repository, &id), "read a tree")
      trees.append(tree)
    }
    var index: OpaquePointer?
    try check(
      git_merge_trees(&index, repository, trees[0], trees[1], trees[2], nil),
      "revert \(commit.short)")
    defer { git_index_free(index) }
    guard git_index_has_conflicts(index) == 0 else {
      throw .conflicts(
        commit: commit.short,
        paths: GitRepository.conflicts(in: index).map { directory.prefix + $0 })
    }
    var reverted: git_oid = git_oid()
    try check(git_index_write_tree_to(&reverted, index, repository), "write the tree")
    return try replacingDirectory(of: head, with: reverted, in: repository)
  }

  private func existingDirectory(of commit: CommitID, in repository: OpaquePointer)
    throws(GitError) -> String
  {
    guard let tree: String = try directoryTree(of: commit, in: repository) else {
      throw .failed(
        operation: "roll back '\(directory.prefix)'",
        reason: "commit \(commit.short) has no such directory")
    }
    return tree
  }

  private func replacingDirectory(
    of head: CommitID, with replacement: git_oid, in repository: OpaquePointer
  ) throws(GitError) -> git_oid {
    _ = try existingDirectory(of: head, in: repository)
    return try GitRepository.withCommit(head, in: repository) { commit throws(GitError) in
      var root: OpaquePointer?
      try check(git_commit_tree(&root, commit), "read a tree")
      defer { git_tree_free(root) }
      var update: git_tree_update = git_tree_update()
      update.action = GIT_TREE_UPDATE_UPSERT
      update.filemode = GIT_FILEMODE_TREE
      update.id = replacement
      var result: git_oid = git_oid()
      let code: Int32 = directory.names.joined(separator: "/").withCString { path in
        update.path = path
        return git_tree_create_updated(&result, repository, root, 1, &update)
      }
      try check(code, "write the tree")
      return result
    }
  }

  static func parents(of commit: CommitID, in repository: OpaquePointer) throws(GitError)
    -> [CommitID]
  {
    try withCommit(commit, in: repository) { handle in
      (0..<git_commit_parentcount(handle)).map { id(git_commit_parent_id(handle, $0)) }
    }
  }
}
