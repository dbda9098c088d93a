import CoreFoundation
import Foundation

/// Keeps data directories and private keys out of `git add -A`.
///
/// A `.gitignore` of the user is never changed, and only a directory that configsync has created is
/// ignored as a whole. Otherwise the rules name configsync's own entries: in a `.gitignore` if the
/// directory holds nothing else, or else in the repository's `info/exclude`.
package enum GitIgnore {
  private static let fileName: String = ".gitignore"
  /// The first line of a `.gitignore` that configsync may add to.
  private static let header: String = "# Written by configsync: these files must not be committed."

  /// Ignores all the content of a directory that belongs to configsync.
  package static func ignoreAll(in directory: String) throws(FileProblem) {
    guard FileStatus(path: directory + "/" + fileName) == nil else { return }
    try append([header, "*"], to: directory + "/" + fileName)
  }

  /// Ignores configsync's entries in a directory that may also hold the user's files.
  ///
  /// - Parameter names: file names, in which `*` matches any characters.
  package static func ignore(_ names: [String], in directory: String) throws(FileProblem) {
    let entries: [String] = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    // Nothing was written, or the directory is missing.
    guard !entries.isEmpty else { return }
    let isDedicated: Bool = entries.allSatisfy { entry in
      (names + ["lost+found"]).contains { fnmatch($0, entry, 0) == 0 }
    }
    if isDedicated, !isCurrentDirectory(directory) { try begin(in: directory) }
    try add(names, in: directory)
  }

  /// Ignores one file, which need not exist yet. Outside of a work tree, no file is created for that.
  package static func ignore(file: String) throws(FileProblem) {
    let url: URL = URL(fileURLWithPath: file)
    try add([escaped(url.lastPathComponent)], in: url.deletingLastPathComponent().path)
  }

  /// Gives a directory that configsync has created a `.gitignore`, to which later calls add.
  package static func begin(in directory: String) throws(FileProblem) {
    try append([header, "/" + fileName], to: directory + "/" + fileName)
  }

  private static func add(_ patterns: [String], in directory: String) throws(FileProblem) {
    let own: String = directory + "/" + fileName
    let rules: [String] = lines(of: own)
    if rules.first == header {
      return rules.contains("*") ? () : try append(patterns.map { "/" + $0 }, to: own)
    }
    guard let (gitDirectory, prefix): (String, String) = repository(containing: directory) else {
      return
    }
    // If this fails, so does the write below, with the reason.
    mkdir(gitDirectory + "/info", 0o777)
    try append(patterns.map { escaped(prefix) + "/" + $0 }, to: gitDirectory + "/info/exclude")
  }

  /// Returns the Git directory that has `info/exclude`, and the directory's path in the work tree.
  private static func repository(containing directory: String) -> (String, String)? {
    guard let resolved: String = realPath(of: directory) else { return nil }
    let names: [Substring] = resolved.split(separator: "/")
    for depth in (0...names.count).reversed() {
      let root: String = names.prefix(depth).map { "/" + $0 }.joined()
      let git: String =
        followed(file: root + "/.git", marker: "gitdir: ", from: root) ?? root + "/.git"
      guard FileStatus(resolving: git + "/HEAD") != nil else { continue }
      // The work trees of one repository share their exclusions.
      let common: String = followed(file: git + "/commondir", marker: "", from: git) ?? git
      return (common, names.dropFirst(depth).map { "/" + $0 }.joined())
    }
    return nil
  }

  /// Returns the path that a file of Git names after `marker`; nil if there is no such file.
  private static func followed(file: String, marker: String, from base: String) -> String? {
    guard let line: String = lines(of: file).first, line.hasPrefix(marker) else { return nil }
    let path: String = String(line.dropFirst(marker.count))
    return path.hasPrefix("/") ? path : base + "/" + path
  }

  private static func isCurrentDirectory(_ directory: String) -> Bool {
    guard let current: FileStatus = FileStatus(resolving: ".") else { return false }
    return FileStatus(resolving: directory)?.isSameFile(as: current) == true
  }

  /// Returns a pattern that matches only `text`. A line break, which no pattern can hold, is `?`.
  private static func escaped(_ text: String) -> String {
    text.unicodeScalars.map { scalar -> String in
      if scalar == "\n" || scalar == "\r" { return "?" }
      return "\\*?[ ".unicodeScalars.contains(scalar) ? "\\\(scalar)" : String(scalar)
    }.joined()
  }

  private static func lines(of file: String) -> [String] {
    guard FileStatus(resolving: file)?.kind == .file,
      let bytes: Data = FileManager.default.contents(atPath: file)
    else { return [] }
    return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).map(
      String.init)
  }

  /// Adds the lines that a file lacks, in one write.
  private static func append(_ wanted: [String], to file: String) throws(FileProblem) {
    let present: [String] = lines(of: file)
    let missing: [String] = wanted.filter { !present.contains($0) }
    guard !missing.isEmpty else { return }
    let last: UInt8? = FileManager.default.contents(atPath: file)?.last
    let start: String = last == nil || last == UInt8(ascii: "\n") ? "" : "\n"
    let bytes: [UInt8] = Array((start + missing.joined(separator: "\n") + "\n").utf8)
    let descriptor: Int32 = open(
      file, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { throw FileProblem(failedTo: "write", file) }
    defer { close(descriptor) }
    // A write that the disk cuts short sets no error.
    errno = ENOSPC
    guard write(descriptor, bytes, bytes.count) == bytes.count else {
      throw FileProblem(failedTo: "write", file)
    }
  }
}
