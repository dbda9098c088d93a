import CLibGit2
import ConfigModel
import HostSystem

extension GitRepository {
  /// An entry of Git's index.
  struct TrackedFile {
    var path: String
    var objectID: String
    var kind: SourceTree.Kind
    /// True if Git ignores the working tree's copy, or its absence: the file is outside a sparse
    /// checkout, or marked `skip-worktree` or `assume-unchanged`.
    var isSkipped: Bool
    var status: IndexedStatus?
  }

  func trackedFiles() throws(GitError) -> [TrackedFile] {
    let indexTime: Duration =
      FileStatus(resolving: gitDirectory + "index")?.modificationTime ?? .zero
    try loadIndex()
    return try withRepository { repository throws(GitError) in
      var index: OpaquePointer?
      try check(git_repository_index(&index, repository), "read the index")
      defer { git_index_free(index) }
      var files: [TrackedFile] = []
      for position in 0..<git_index_entrycount(index) {
        guard var entry = git_index_get_byindex(index, position)?.pointee, let name = entry.path
        else { continue }
        let path = String(cString: name)
        // A file with a merge conflict has up to three entries in a row.
        guard files.last?.path.utf8.elementsEqual(path.utf8) != true else { continue }
        let kind: SourceTree.Kind =
          switch git_filemode_t(rawValue: entry.mode) {
          case GIT_FILEMODE_LINK: .symlink
          case GIT_FILEMODE_COMMIT: .submodule
          default: .file
          }
        let isSkipped: Bool =
          UInt32(entry.flags_extended) & GIT_INDEX_ENTRY_SKIP_WORKTREE.rawValue != 0
          || UInt32(entry.flags) & GIT_INDEX_ENTRY_VALID.rawValue != 0
        files.append(
          TrackedFile(
            path: path, objectID: GitRepository.hexadecimal(&entry.id), kind: kind,
            isSkipped: isSkipped, status: IndexedStatus(entry, indexTime: indexTime)))
      }
      return files
    }
  }

  /// Gives libgit2 the current index, which it also needs for attributes. It can't read a split or
  /// sparse index, or one without a checksum, and gets a copy of Git's listing instead.
  private func loadIndex() throws(GitError) {
    let isRead: Bool = objects.withPointer { repository in
      var index: OpaquePointer?
      defer { git_index_free(index) }
      return git_repository_index(&index, repository) == 0 && git_index_read(index, 0) == 0
    }
    guard !isRead else { return }
    let records: [String] = try gitRecords(
      ["ls-files", "-z", "-v", "--stage"], to: "read the index")
    try withRepository { repository throws(GitError) in
      var index: OpaquePointer?
      try check(git_index_new(&index), "read the index")
      defer { git_index_free(index) }
      for record in records { try GitRepository.add(record, to: index) }
      try check(git_repository_set_index(repository, index), "read the index")
    }
  }

  /// - Parameter record: `TAG MODE ID STAGE`, a tab and the path.
  private static func add(_ record: String, to index: OpaquePointer?) throws(GitError) {
    let parts: [Substring] = record.split(separator: "\t", maxSplits: 1)
    let fields: [Substring] = parts.first?.split(separator: " ") ?? []
    guard parts.count == 2, fields.count == 4, let mode = UInt32(fields[1], radix: 8) else {
      throw .failed(operation: "read the index", reason: "unexpected output of 'git ls-files'")
    }
    var entry = git_index_entry()
    entry.mode = mode
    try check(git_oid_fromstr(&entry.id, String(fields[2])), "read the index")
    if ["S", "s", "h"].contains(fields[0]) {
      entry.flags_extended = UInt16(GIT_INDEX_ENTRY_SKIP_WORKTREE.rawValue)
    }
    let code: Int32 = parts[1].withCString { path in
      entry.path = path
      return git_index_add(index, &entry)
    }
    try check(code, "read the index")
  }
}
