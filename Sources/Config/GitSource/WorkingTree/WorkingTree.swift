import CLibGit2
public import ConfigModel
import Foundation
import HostSystem
import Synchronization

extension GitRepository {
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
    var directories = RealDirectories(root: root)
    // Git takes a symbolic link or a submodule on the way for a file.
    for prefix in (directory.enclosingPrefixes + [directory.prefix]).dropFirst() {
      guard directories.lead(to: prefix), FileStatus(path: root + prefix + ".git") == nil else {
        return SourceTree([])
      }
    }
    let tracked: [TrackedFile] = try trackedFiles().filter { directory.relative($0.path) != nil }
    let listing = DispatchGroup()
    let untracked = Mutex<Result<[String], GitError>>(.success([]))
    let statuses = Mutex<[FileStatus?]>([])
    listing.enter()
    // The disk is scanned while this thread reads `HEAD`.
    Thread.detachNewThread { [self] in
      var directories = RealDirectories(root: root)
      statuses.withLock {
        $0 = tracked.map { directories.lead(to: $0.path) ? FileStatus(path: root + $0.path) : nil }
      }
      let found = Result { () throws(GitError) in try untrackedPaths(in: root, besides: tracked) }
      untracked.withLock { $0 = found }
      listing.leave()
    }
    // If `HEAD` can't be read, the files only go without IDs.
    let head: SourceTree? = try? tree(of: resolve())
    listing.wait()
    var files: [SourceTree.File] = []
    for (entry, status) in zip(tracked, statuses.withLock { $0 }) {
      if let file = try file(for: entry, status: status, head: head, in: root) {
        files.append(file)
      }
    }
    for path in try untracked.withLock({ $0 }).get() {
      if path.hasSuffix("/") {
        files.append(GitRepository.submodule(at: String(path.dropLast())))
      } else if let file = file(at: path, in: root) {
        files.append(file)
      }
    }
    let attributes = directory.enclosingPrefixes.compactMap {
      file(at: $0 + ".gitattributes", in: root)
    }
    for index in files.indices { files[index].path = directory.relative(files[index].path) ?? "" }
    var tree = SourceTree(files)
    if !attributes.isEmpty {
      tree.enclosure = SourceTree.Enclosure(prefix: directory.prefix, attributes: attributes)
    }
    return tree
  }

  /// Returns what Git would commit for a tracked path; nil if it would delete it.
  private func file(for entry: TrackedFile, status: FileStatus?, head: SourceTree?, in root: String)
    throws(GitError) -> SourceTree.File?
  {
    if entry.isSkipped { return try skipped(entry) }
    guard let status else { return nil }
    if entry.kind == .submodule, status.kind == .directory {
      return GitRepository.submodule(at: entry.path)
    }
    if entry.status?.matches(status) == true {
      return unchanged(entry, status: status, head: head, in: root)
    }
    var file: SourceTree.File? = file(at: entry.path, in: root)
    if entry.kind == .symlink, file?.kind == .file, setting("core.symlinks") == false {
      file?.kind = .symlink
    }
    return file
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
      try stored(GitRepository.contents(ofFile: full), at: path)
    }
  }

  /// Reads a regular file, up to the size that it has when it is opened.
  static func contents(ofFile path: String) throws(GitError) -> [UInt8] {
    func failure() -> GitError {
      let reason = String(cString: strerror(errno))
      return .failed(operation: "read '\(path)'", reason: reason)
    }
    guard let stream = fopen(path, "re") else { throw failure() }
    defer { fclose(stream) }
    guard let size: Int = FileStatus(descriptor: fileno(stream))?.byteCount else { throw failure() }
    var bytes = [UInt8](repeating: 0, count: size)
    let count = Int(fread(&bytes, 1, size, stream))
    guard ferror(stream) == 0 else { throw failure() }
    bytes.removeLast(size - count)
    return bytes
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
      guard let text = String(bytes: bytes, gitEncoding: encoding) else {
        throw .failed(
          operation: "read \(path)",
          reason: "it can't be decoded as \(encoding), the encoding set in .gitattributes. "
            + "If Git accepts the file, commit it, and pass --rev HEAD")
      }
      bytes = Array(text.utf8)
    }
    return try filtered(bytes, at: path)
  }

  /// Converts the line ends of a text as Git would. It runs no program that `.gitattributes` names.
  func filtered(_ bytes: [UInt8], at path: String) throws(GitError) -> [UInt8] {
    try withRepository { repository throws(GitError) in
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

/// The directories of a working tree that are reached without following a symbolic link.
private struct RealDirectories {
  private let root: String
  private var known: [ConfigPath: Bool] = [:]

  init(root: String) { self.root = root }

  /// Returns true if everything before the path's last slash is such a directory.
  mutating func lead(to path: String) -> Bool {
    guard let slash: String.Index = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return true }
    let parent = ConfigPath(escaped: String(Substring(path.utf8[..<slash])))
    if let isReal: Bool = known[parent] { return isReal }
    let isReal: Bool =
      lead(to: parent.text) && FileStatus(path: root + parent.text)?.kind == .directory
    known[parent] = isReal
    return isReal
  }
}
