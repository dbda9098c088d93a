import CLibGit2
import ConfigModel
import HostSystem

extension GitRepository {
  /// Gives each file that has not changed since `HEAD` its object ID, so that it is compiled once for both trees.
  /// A file that is only staged gets none, since `--cache-dir` must never store what was not committed.
  ///
  /// - Parameters:
  ///   - files: the working tree's files, with paths from its root.
  ///   - attributes: the `.gitattributes` files above the source's directory.
  func identifyUnchanged(
    _ files: inout [SourceTree.File], attributes: [SourceTree.File], by index: [TrackedFile],
    in root: String
  ) {
    var unchanged: [ConfigPath: String] = [:]
    for entry in index {
      guard directory.relative(entry.path) != nil || entry.path.hasSuffix(".gitattributes"),
        let status: FileStatus = FileStatus(path: root + entry.path),
        entry.status?.matches(status) == true
      else { continue }
      unchanged[ConfigPath(escaped: entry.path)] = entry.objectID
    }
    // New attributes can change the bytes that Git stores for any file.
    let hasNewAttributes: Bool = (files + attributes).contains {
      $0.path.hasSuffix(".gitattributes") && unchanged[ConfigPath(escaped: $0.path)] == nil
    }
    // If `HEAD` can't be read, the files only go without IDs.
    guard !hasNewAttributes, !unchanged.isEmpty, let head: SourceTree = try? tree(of: resolve())
    else { return }
    for (position, file) in files.enumerated() {
      guard file.kind == .file, let id: String = unchanged[ConfigPath(escaped: file.path)],
        let committed: SourceTree.File = directory.relative(file.path).flatMap(head.file(at:)),
        committed.objectID == id, committed.byteCount == file.byteCount
      else { continue }
      files[position] = SourceTree.File(path: file.path, objectID: id, byteCount: file.byteCount) {
        // The file may have been edited by now, and caches rely on the ID.
        if let bytes: [UInt8] = try? file.bytes(), GitRepository.blobID(of: bytes) == id {
          return bytes
        }
        return try committed.bytes()
      }
    }
  }

  private static func blobID(of bytes: [UInt8]) -> String? {
    var id: git_oid = git_oid()
    return git_odb_hash(&id, bytes, bytes.count, GIT_OBJECT_BLOB) == 0 ? hexadecimal(&id) : nil
  }
}
