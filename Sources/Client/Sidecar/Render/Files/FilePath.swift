import Foundation
import HostSystem

/// A path in the file system. Paths are compared and split by their bytes, as the kernel does.
struct FilePath: Hashable, Comparable, Sendable, CustomStringConvertible {
  let description: String

  init(_ text: String) { description = text }

  /// The parts between the slashes, including empty ones.
  var components: [String] {
    description.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
  }

  var name: String { components.last ?? "" }

  var parent: FilePath {
    guard let slash = description.utf8.lastIndex(of: UInt8(ascii: "/")) else {
      return FilePath(".")
    }
    let start: String = String(decoding: description.utf8[..<slash], as: UTF8.self)
    return FilePath(start.isEmpty ? "/" : start)
  }

  /// The directories that a relative path passes through, the outermost first.
  var ancestors: [FilePath] {
    let parts: [String] = components
    return parts.indices.dropFirst().map { FilePath(parts[..<$0].joined(separator: "/")) }
  }

  /// The status of the entry itself, even if it is a symbolic link; nil if there is none.
  var status: FileStatus? { FileStatus(path: description) }

  /// The target of a symbolic link; nil for anything else.
  var linkTarget: FilePath? {
    var buffer: [CChar] = Array(repeating: 0, count: Int(PATH_MAX))
    let count: Int = readlink(description, &buffer, buffer.count)
    guard count > 0 else { return nil }
    return FilePath(
      String(decoding: buffer[..<count].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self))
  }

  /// The sorted names in a directory; empty if it can't be read.
  var children: [String] {
    var names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: description)) ?? []
    // Foundation leaves this name out.
    if !names.contains("._"), (self / "._").status != nil { names.append("._") }
    return names.sorted()
  }

  /// The relative paths of everything below a directory, except directories. Links are not followed.
  var descendants: [FilePath] {
    children.flatMap { name -> [FilePath] in
      let child: FilePath = self / name
      guard child.status?.kind == .directory else { return [FilePath(name)] }
      return child.descendants.map { FilePath(name) / $0 }
    }
  }

  /// True if something is mounted at this path. It is false if the system does not report mounts.
  var isMountPoint: Bool {
    guard let own: Substring = mountID, let outer: Substring = parent.mountID else { return false }
    return own != outer
  }

  static func / (directory: FilePath, name: String) -> FilePath {
    FilePath(directory.description == "/" ? "/" + name : directory.description + "/" + name)
  }

  static func / (directory: FilePath, path: FilePath) -> FilePath { directory / path.description }

  static func == (left: FilePath, right: FilePath) -> Bool {
    left.description.utf8.elementsEqual(right.description.utf8)
  }

  static func < (left: FilePath, right: FilePath) -> Bool {
    left.description.utf8.lexicographicallyPrecedes(right.description.utf8)
  }

  /// Returns true if this path is `other` or is below it. Both must be resolved.
  func isWithin(_ other: FilePath) -> Bool {
    self == other || description.utf8.starts(with: (other / "").description.utf8)
  }

  /// Returns the absolute path without symbolic links, even if the last link leads to a missing file.
  func resolved() -> FilePath {
    var path: FilePath = self
    for _ in 0..<RenderLimits.links {
      if let real: FilePath = path.realPath { return real }
      if path.name.isEmpty {
        path = path.parent
      } else if let target: FilePath = path.linkTarget {
        path = target.description.utf8.first == UInt8(ascii: "/") ? target : path.parent / target
      } else {
        break
      }
    }
    return (path.parent.realPath ?? path.parent) / path.name
  }

  /// Returns true if this is a regular file with exactly these bytes.
  func holds(_ bytes: [UInt8]) -> Bool {
    guard let status: FileStatus, status.kind == .file, status.byteCount == bytes.count else {
      return false
    }
    return FileManager.default.contents(atPath: description) == Data(bytes)
  }

  private var realPath: FilePath? { HostSystem.realPath(of: description).map { FilePath($0) } }

  private var mountID: Substring? {
    let descriptor: Int32 = open(description, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let facts: FileHandle? = FileHandle(forReadingAtPath: "/proc/self/fdinfo/\(descriptor)")
    guard let bytes: Data = try? facts?.readToEnd() else { return nil }
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix("mnt_id:") }
  }
}
