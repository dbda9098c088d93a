package import ConfigModel
import Foundation
import HostSystem

extension GitRepository {
  /// Writes edited files to the working tree. If one of them can't be prepared, none is changed.
  ///
  /// - Parameter original: the result of `workingTree()` that the edit started from.
  package func write(files paths: [String], of edited: SourceTree, replacing original: SourceTree)
    throws
  {
    guard let root: String = checkoutDirectory else {
      throw GitError.failed(
        operation: "edit the files", reason: "the repository is bare; pass --push")
    }
    var staged: [StagedFile] = []
    var deleted: [String] = []
    for path in paths {
      func refusal(_ reason: String) -> GitError {
        .failed(operation: "edit '\(directory.prefix + path)'", reason: reason)
      }
      let onDisk: [UInt8]? = FileManager.default.contents(atPath: root + path).map(Array.init)
      let old: [UInt8]? = try original.file(at: path)?.bytes()
      var new: [UInt8] = try edited.file(at: path)?.bytes() ?? []
      if old == nil, gitLine("check-ignore", "--", root + path) != nil {
        throw refusal("Git ignores it, so it would never be committed")
      }
      if onDisk != old {
        // Git stores line feeds, and may check a file out with CRLF.
        guard onDisk == old.map(Self.withCRLF) else {
          throw refusal(
            onDisk == nil
              ? "the sparse checkout lacks it; pass --push"
              : "it has just changed, or Git converts its content; retry, or pass --push")
        }
        new = Self.withCRLF(new)
      }
      guard edited.file(at: path) != nil else {
        deleted.append(root + path)
        continue
      }
      try FileManager.default.createDirectory(
        at: URL(fileURLWithPath: root + path).deletingLastPathComponent(),
        withIntermediateDirectories: true)
      staged.append(
        try onDisk == nil
          ? StagedFile(new, creating: root + path, mode: 0o666)
          : StagedFile(new, for: root + path, FileAccess()))
    }
    for file in staged { try file.commit() }
    for path in deleted { try FileManager.default.removeItem(atPath: path) }
  }

  private static func withCRLF(_ bytes: [UInt8]) -> [UInt8] {
    bytes.flatMap { $0 == 0x0a ? [0x0d, 0x0a] : [$0] }
  }
}
