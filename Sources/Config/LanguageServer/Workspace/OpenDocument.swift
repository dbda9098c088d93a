import ConfigModel
import Foundation

/// A file whose text the editor owns.
struct OpenDocument {
  /// The URI as the editor spells it.
  let uri: String
  let path: String
  /// The path without symbolic links.
  let realPath: String
  var version: Int
  /// A number that no other text of any document has had.
  var revision: Int
  var text: DocumentText = .init([])

  /// Creates a document without text; nil unless the URI names a local file.
  init?(uri: String, version: Int, revision: Int) {
    guard let path = Self.path(in: uri) else { return nil }
    self.uri = uri
    self.path = path
    realPath = Self.resolved(URL(filePath: path)).path(percentEncoded: false)
    self.version = version
    self.revision = revision
  }

  /// The innermost directory above the file that exists.
  var directory: String { directory(containing: "") ?? "/" }

  /// Returns the innermost directory above the file that has an entry, with a trailing slash.
  func directory(containing name: String) -> String? {
    guard let parent = ConfigPath(escaped: realPath).parent else { return nil }
    return sequence(first: parent, next: \.parent).lazy.map(\.inside).first {
      FileManager.default.fileExists(atPath: $0 + name)
    }
  }

  /// Editors escape different characters. If one is left unescaped, `URL` escapes the whole path again.
  private static func path(in uri: String) -> String? {
    guard let match = uri.prefixMatch(of: location) else { return nil }
    var names = [String]()
    for written in ConfigPath.segments(of: String(match.1)) where !["", "."].contains(written) {
      guard written != ".." else {
        _ = names.popLast()
        continue
      }
      guard let name = ConfigPath.unescape(written) else { return nil }
      names.append(name)
    }
    let path = "/" + names.joined(separator: "/")
    // These may have been percent-encoded.
    let isPlain =
      !path.utf8.contains(0) && !ConfigPath.segments(of: path).contains { $0 == "." || $0 == ".." }
    return isPlain && path.utf8.count < PATH_MAX ? path : nil
  }

  /// The start of a local file's URI, with its path.
  private static var location: Regex<(Substring, Substring)> {
    #/(?i)file:(?://(?:localhost)?|(?!//))(/[^?#]*)/#.matchingSemantics(.unicodeScalar)
  }

  /// Resolves the symbolic links of the part that exists.
  private static func resolved(_ url: URL) -> URL {
    FileManager.default.fileExists(atPath: url.path(percentEncoded: false))
      || url.pathComponents.count < 2
      ? url.resolvingSymlinksInPath()
      : resolved(url.deletingLastPathComponent()).appending(component: url.lastPathComponent)
  }
}
