import ConfigSyncClient
import Foundation
import RecordModel

/// The mapping from keys to the files of a directory.
enum DirectoryContents {
  /// Returns the bytes of each key by its relative path. A single key is named by its last segment.
  ///
  /// - Throws: `ConfigRejection` for a key that can't be a file in the directory.
  static func files(of keys: ConfigKeys) throws -> [FilePath: [UInt8]] {
    let merged: ConfigKeys = keys.merged()
    var entries: [(name: String, entry: ConfigKeys.Entry)] = merged.sorted
    if entries.isEmpty, let own: ConfigKeys.Entry = merged.own {
      entries = [(FilePath(merged.ownKey).name, own)]
    }
    func key(named name: String) -> String {
      (keys.all.last { $0[name] != nil }?.prefix ?? keys.prefix) + name
    }
    var files: [FilePath: [UInt8]] = [:]
    for (name, entry) in entries {
      let path: FilePath = path(of: name)
      if let problem: String = problem(with: path) {
        throw ConfigRejection("it can't be written as a file: \(problem)", key: key(named: name))
      }
      guard files.updateValue(entry.bytes, forKey: path) == nil else {
        throw ConfigRejection("another key has the same file name", key: key(named: name))
      }
    }
    for (name, _) in entries where path(of: name).ancestors.contains(where: { files[$0] != nil }) {
      throw ConfigRejection(
        "its directory has the same name as another key's file", key: key(named: name))
    }
    return files
  }

  /// An escaped percent sign is restored. An escaped slash stays `%2F`, since no file name can contain a slash.
  private static func path(of name: String) -> FilePath {
    FilePath(name.replacingOccurrences(of: "%25", with: "%", options: .literal))
  }

  private static func problem(with path: FilePath) -> String? {
    let components: [String] = path.components
    if components.contains(where: { ["", ".", ".."].contains($0) }) {
      return "a segment of its name is empty, '.' or '..'"
    }
    if path.description.utf8.starts(with: "..".utf8) {
      return "names that begin with '..' are reserved"
    }
    if path.description.utf8.contains(0) { return "its name contains a NUL byte" }
    if components.contains(where: { $0.utf8.count > RenderLimits.nameBytes }) {
      return "a segment of its name is longer than \(RenderLimits.nameBytes) bytes"
    }
    return path.description.utf8.count > RenderLimits.pathBytes
      ? "its name is longer than \(RenderLimits.pathBytes) bytes" : nil
  }
}
