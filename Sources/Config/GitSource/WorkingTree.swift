import CLibGit2
public import ConfigModel
import Foundation
import HostSystem

extension GitRepository {
  /// An entry of Git's index.
  struct TrackedFile {
    var path: String
    var objectID: String
    var kind: SourceTree.Kind
    /// True if a sparse checkout leaves the file out of the working tree. Its absence does not mean
    /// that it was deleted.
    var isSkipped: Bool
    var status: IndexedStatus?
  }

  /// Returns the files that a commit after `git add -A` would hold: tracked files, even if
  /// `.gitignore` names them, and untracked files that it does not name.
  ///
  /// The bytes are those that Git would store, with line ends and encodings converted as
  /// `.gitattributes` says.
  ///
  /// - Throws: `GitError` if the repository is bare.
  public func workingTree() throws(GitError) -> SourceTree {
    guard let root = workingDirectory else {
      throw .failed(
        operation: "read the working tree", reason: "the repository is bare; specify a revision")
    }
    // Git takes a symbolic link or a submodule on the way for a file.
    for prefix in (directory.enclosingPrefixes + [directory.prefix]).dropFirst() {
      guard FileStatus(path: root + prefix.dropLast())?.kind == .directory,
        FileStatus(path: root + prefix + ".git") == nil
      else { return SourceTree([]) }
    }
    let indexed: [TrackedFile] = try trackedFiles()
    let tracked = indexed.filter { directory.relative($0.path) != nil }
    var files: [SourceTree.File] = []
    for entry in tracked {
      if let file = file(at: entry.path, in: root) {
        files.append(entry.kind == .submodule ? GitRepository.submodule(at: entry.path) : file)
      } else if entry.isSkipped {
        files.append(try skipped(entry))
      } else if entry.kind == .submodule, access(root + entry.path, F_OK) == 0 {
        // `file(at:in:)` finds no file here: a submodule is a folder, and empty if not checked out.
        // Without the folder, Git takes the submodule for deleted.
        files.append(GitRepository.submodule(at: entry.path))
      }
    }
    // `ConfigPath` compares bytes, while `String` takes canonically equivalent names for equal.
    let known = Set(tracked.map { ConfigPath(escaped: $0.path) })
    try collect(root, under: directory.prefix, depth: 0, without: known, into: &files)
    let attributes = directory.enclosingPrefixes.compactMap {
      file(at: $0 + ".gitattributes", in: root)
    }
    identifyUnchanged(&files, attributes: attributes, by: indexed, in: root)
    for index in files.indices { files[index].path = directory.relative(files[index].path) ?? "" }
    var tree: SourceTree = SourceTree(files)
    if !attributes.isEmpty {
      tree.enclosure = SourceTree.Enclosure(prefix: directory.prefix, attributes: attributes)
    }
    return tree
  }

  private static func submodule(at path: String) -> SourceTree.File {
    SourceTree.File(path: path, kind: .submodule, byteCount: 0) { [] }
  }

  private func skipped(_ entry: TrackedFile) throws(GitError) -> SourceTree.File {
    let (objects, id) = (objects, entry.objectID)
    return SourceTree.File(
      path: entry.path, kind: entry.kind, objectID: id,
      byteCount: entry.kind == .submodule ? 0 : try objects.size(ofBlob: id)
    ) { try objects.blob(id) }
  }

  /// Returns the file or symbolic link at a path of the working tree; nil if there is none.
  private func file(at path: String, in root: String) -> SourceTree.File? {
    let full = root + path
    guard let status = FileStatus(path: full), [.file, .symbolicLink].contains(status.kind) else {
      return nil
    }
    if status.kind == .symbolicLink {
      return SourceTree.File(path: path, kind: .symlink, byteCount: status.byteCount) {
        Array(try FileManager.default.destinationOfSymbolicLink(atPath: full).utf8)
      }
    }
    return SourceTree.File(path: path, byteCount: status.byteCount) { [self] in
      try stored([UInt8](try Data(contentsOf: URL(fileURLWithPath: full))), at: path)
    }
  }

  // MARK: - The index

  private func trackedFiles() throws(GitError) -> [TrackedFile] {
    try withRepository { repository throws(GitError) in
      let indexPath: String = String(cString: git_repository_path(repository)) + "index"
      let indexTime: Duration = FileStatus(resolving: indexPath)?.modificationTime ?? .zero
      var index: OpaquePointer?
      // libgit2 can't read an index that Git has split into two files (extension 'link'). Then no
      // file counts as tracked, and `.gitignore` decides about all files.
      let code = git_repository_index(&index, repository)
      if code != 0, lastReason().contains("'link'") {
        // libgit2 also needs an index to read `.gitattributes`: give it an empty one in memory.
        try check(git_index_new(&index), "create an index")
        defer { git_index_free(index) }
        try check(git_repository_set_index(repository, index), "use an index")
        return []
      }
      if code != 0, lastReason().contains("'sdir'") {
        throw .failed(
          operation: "read the index",
          reason:
            "a sparse index is not supported; run 'git sparse-checkout reapply --no-sparse-index'")
      }
      try check(code, "read the index")
      defer { git_index_free(index) }
      try check(git_index_read(index, 0), "read the index")
      var files: [TrackedFile] = []
      for position in 0..<git_index_entrycount(index) {
        guard let entry = git_index_get_byindex(index, position)?.pointee, let name = entry.path
        else { continue }
        let path = String(cString: name)
        // A file with a merge conflict has up to three entries in a row.
        guard files.last?.path.utf8.elementsEqual(path.utf8) != true else { continue }
        var id = entry.id
        let kind: SourceTree.Kind =
          switch git_filemode_t(rawValue: entry.mode) {
          case GIT_FILEMODE_LINK: .symlink
          case GIT_FILEMODE_COMMIT: .submodule
          default: .file
          }
        files.append(
          TrackedFile(
            path: path, objectID: GitRepository.hexadecimal(&id), kind: kind,
            isSkipped: UInt32(entry.flags_extended) & GIT_INDEX_ENTRY_SKIP_WORKTREE.rawValue != 0,
            status: IndexedStatus(entry, indexTime: indexTime)))
      }
      return files
    }
  }

  // MARK: - Untracked files

  private func collect(
    _ root: String, under folder: String, depth: Int, without tracked: Set<ConfigPath>,
    into files: inout [SourceTree.File]
  ) throws(GitError) {
    guard depth < 128 else {
      throw .failed(operation: "read \(folder)", reason: "its directories are nested too deeply")
    }
    let names: [String]
    do {
      names = try FileManager.default.contentsOfDirectory(atPath: root + folder)
    } catch {
      throw .failed(operation: "read \(root)\(folder)", reason: "\(error)")
    }
    for name in names.sorted() where name != ".git" {
      let path = folder + name
      guard !tracked.contains(ConfigPath(escaped: path)) else { continue }
      guard let status = FileStatus(path: root + path) else { continue }
      let isFolder = status.kind == .directory
      if try isIgnored(isFolder ? path + "/" : path) { continue }
      if !isFolder {
        if let file = file(at: path, in: root) { files.append(file) }
      } else if FileManager.default.fileExists(atPath: root + path + "/.git") {
        files.append(GitRepository.submodule(at: path))
      } else {
        try collect(root, under: path + "/", depth: depth + 1, without: tracked, into: &files)
      }
    }
  }

  private func isIgnored(_ path: String) throws(GitError) -> Bool {
    try withRepository { repository throws(GitError) in
      var ignored: Int32 = 0
      try check(git_ignore_path_is_ignored(&ignored, repository, path), "read .gitignore")
      return ignored == 1
    }
  }

  // MARK: - Conversion to the bytes that Git stores

  /// Converts the bytes of a file of the working tree to those that Git would store.
  private func stored(_ bytes: [UInt8], at path: String) throws(GitError) -> [UInt8] {
    let encoding = try withRepository { repository throws(GitError) in
      var value: UnsafePointer<CChar>?
      try check(
        git_attr_get(&value, repository, 0, path, "working-tree-encoding"), "read .gitattributes")
      return git_attr_value(value) == GIT_ATTR_VALUE_STRING
        ? value.map { String(cString: $0) } : nil
    }
    var bytes = bytes
    if let encoding {
      guard let text = TextEncoding.utf8(from: bytes, in: encoding) else {
        throw .failed(
          operation: "read \(path)",
          reason: TextEncoding.isSupported(encoding)
            ? "it is not valid \(encoding), the encoding set in .gitattributes"
            : "this build does not support \(encoding), the encoding set in .gitattributes; "
              + "commit the file, and pass --rev HEAD")
      }
      bytes = text
    }
    return try withRepository { repository throws(GitError) in
      var filters: OpaquePointer?
      try check(
        git_filter_list_load(
          &filters, repository, nil, path, GIT_FILTER_TO_ODB, GIT_FILTER_ALLOW_UNSAFE.rawValue),
        "read the filters of \(path)")
      defer { git_filter_list_free(filters) }
      guard filters != nil else { return bytes }
      var output = git_buf()
      defer { git_buf_dispose(&output) }
      let code = bytes.withUnsafeBytes { raw in
        git_filter_list_apply_to_buffer(
          &output, filters, raw.baseAddress?.assumingMemoryBound(to: CChar.self), raw.count)
      }
      try check(code, "convert \(path)")
      return [UInt8](UnsafeRawBufferPointer(start: output.ptr, count: output.size))
    }
  }
}
