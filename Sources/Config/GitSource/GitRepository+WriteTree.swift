import CLibGit2
package import ConfigModel
import Glibc

extension GitRepository {
  /// Writes the tree of `parent` with `files` as the source's directory, and returns its ID.
  package func writeTree(_ files: SourceTree, onto parent: CommitID) throws -> String {
    let changes: [SourceTree.Difference] = files.differences(from: try tree(of: parent))
    // Removals come first, because a file may take the place of a directory.
    let pruned: String = try applying(changes.filter { $0.new == nil }, to: facts(of: parent).tree)
    return try applying(changes.filter { $0.new != nil }, to: pruned)
  }

  private func applying(_ changes: [SourceTree.Difference], to root: String) throws -> String {
    guard !changes.isEmpty else { return root }
    let blobs: [String?] = try changes.map { try $0.new.map(blob) }
    return try withRepository { repository throws(GitError) in
      var id = git_oid()
      var tree: OpaquePointer?
      git_oid_fromstr(&id, root)
      try check(git_tree_lookup(&tree, repository, &id), "read a tree")
      defer { git_tree_free(tree) }
      let updates: [git_tree_update] = zip(changes, blobs).map { change, blob in
        let path: String = directory.prefix + change.path
        var update = git_tree_update()
        update.path = UnsafePointer(strdup(path))
        update.action = blob == nil ? GIT_TREE_UPDATE_REMOVE : GIT_TREE_UPDATE_UPSERT
        update.filemode = GitRepository.mode(of: change.new?.kind ?? .file, at: path, in: tree)
        if let blob { git_oid_fromstr(&update.id, blob) }
        return update
      }
      defer { for update in updates { free(UnsafeMutablePointer(mutating: update.path)) } }
      try check(
        git_tree_create_updated(&id, repository, tree, updates.count, updates), "write the tree")
      return GitRepository.hexadecimal(&id)
    }
  }

  private func blob(of file: SourceTree.File) throws -> String {
    if let id: String = file.objectID { return id }
    let bytes: [UInt8] = try file.bytes()
    return try withRepository { repository throws(GitError) in
      var id = git_oid()
      try check(
        git_blob_create_from_buffer(&id, repository, bytes, bytes.count), "write '\(file.path)'")
      return GitRepository.hexadecimal(&id)
    }
  }

  /// A file that is executable in `tree` stays so.
  private static func mode(of kind: SourceTree.Kind, at path: String, in tree: OpaquePointer?)
    -> git_filemode_t
  {
    guard kind == .file else { return kind == .symlink ? GIT_FILEMODE_LINK : GIT_FILEMODE_COMMIT }
    var entry: OpaquePointer?
    guard git_tree_entry_bypath(&entry, tree, path) == 0 else { return GIT_FILEMODE_BLOB }
    defer { git_tree_entry_free(entry) }
    let mode: git_filemode_t = git_tree_entry_filemode(entry)
    return mode == GIT_FILEMODE_BLOB_EXECUTABLE ? mode : GIT_FILEMODE_BLOB
  }
}
