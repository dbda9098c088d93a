public import ConfigModel

/// The directory of a repository that holds a source: its configsync.yaml and all of its files.
public struct SourceDirectory: Hashable, Sendable {
  /// The whole repository.
  public static let root: SourceDirectory = SourceDirectory(names: [])
  /// The condition for a valid path, for messages.
  public static let rule: String =
    "a directory relative to the repository root, such as teams/payments, without '..'"

  /// The names of the directories from the repository root down to this one.
  let names: [String]

  private init(names: [String]) { self.names = names }

  /// Normalizes a path, so that `./a//b/` equals `a/b`, and `.` is the root.
  ///
  /// - Returns: nil if the path is absolute, or has `..`, `.git` or a control character.
  public init?(_ path: String) {
    let slash: UInt8 = UInt8(ascii: "/")
    let names: [String] = path.utf8.split(separator: slash)
      .map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
    guard path.utf8.first != slash, path.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }),
      !names.contains(where: { $0 == ".." || $0.lowercased() == ".git" })
    else { return nil }
    self.init(names: names)
  }

  public var isRoot: Bool { names.isEmpty }

  /// The normalized path; nil for the root.
  public var path: String? { isRoot ? nil : names.joined(separator: "/") }

  /// The path with a trailing slash; empty for the root.
  public var prefix: String { names.map { $0 + "/" }.joined() }

  /// The prefixes of the directories above this one, from the root down.
  var enclosingPrefixes: [String] {
    names.indices.map { SourceDirectory(names: Array(names[..<$0])).prefix }
  }

  /// Returns a file's path relative to this directory; nil if the file is outside.
  ///
  /// - Parameter path: the path relative to the repository root.
  public func relative(_ path: String) -> String? {
    let prefix: String.UTF8View = prefix.utf8
    guard path.utf8.starts(with: prefix) else { return nil }
    return String(decoding: path.utf8.dropFirst(prefix.count), as: UTF8.self)
  }

  /// Returns a diagnostic with file names relative to the repository root, as editors and Git providers
  /// expect them.
  public func qualified(_ diagnostic: Diagnostic) -> Diagnostic {
    var qualified: Diagnostic = diagnostic
    qualified.span.file = prefix + diagnostic.span.file
    for index in qualified.related.indices {
      qualified.related[index].span.file = prefix + diagnostic.related[index].span.file
    }
    return qualified
  }
}
