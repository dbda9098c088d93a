import ConfigModel

/// A reference to a schema in configsync.yaml or in a configuration file.
struct NamedSchema: Hashable, Sendable {
  enum Target: Hashable, Sendable {
    /// The path of a file in the repository. `ConfigPath` compares it by bytes.
    case file(ConfigPath)
    /// The `$id` of a schema in the repository. The URI is never fetched.
    case uri(String)
    /// A path that is absolute, or leads out of the repository.
    case nowhere
  }

  /// The violations that refuse a commit. The others are warnings.
  enum Enforcement: Comparable, Hashable, Sendable {
    case none
    /// All but those that show only if the text of a line format is read as a number or a boolean.
    case asWritten
    case all
  }

  var target: Target
  var enforcement: Enforcement = .asWritten
  /// The reference as it is written.
  var text: String
  var span: SourceSpan

  init(target: Target, text: String, span: SourceSpan) {
    self.target = target
    self.text = text
    self.span = span
  }

  /// Creates the reference that a configuration file contains: a URI, or a path relative to the
  /// file's folder.
  init(_ text: String, from file: String, at span: SourceSpan) {
    let target: Target
    if RepositoryPath.hasScheme(text) {
      target = .uri(text)
    } else {
      target =
        RepositoryPath.resolve(text, from: file).map { .file(ConfigPath(escaped: $0)) } ?? .nowhere
    }
    self.init(target: target, text: text, span: span)
  }
}

/// Converts between paths in the repository and the `repository:` URIs that identify schema files.
enum RepositoryPath {
  private static let scheme = "repository:///"

  /// Returns true if a text begins with a URI scheme, as `https://…` and `urn:…` do. A single
  /// letter is a Windows drive, not a scheme.
  static func hasScheme(_ text: String) -> Bool {
    guard let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")) else { return false }
    let name = text.utf8[..<colon]
    return name.count > 1
      && name.allSatisfy { $0.isLetter || $0.isDigit || "+-.".utf8.contains($0) }
      && (name.first?.isLetter ?? false)
  }

  /// Returns the path in the repository that a relative path in `file` leads to; nil if it is empty
  /// or absolute, or leads out of the repository.
  static func resolve(_ relative: String, from file: String) -> String? {
    guard !relative.isEmpty, !relative.hasPrefix("/") else { return nil }
    var parts: [String] = Array(ConfigPath.segments(of: file).dropLast())
    for part in ConfigPath.segments(of: relative) {
      switch part {
      case ".": break
      case "..":
        guard !parts.isEmpty else { return nil }
        parts.removeLast()
      default: parts.append(part)
      }
    }
    return parts.joined(separator: "/")
  }

  static func uri(of path: String) -> String { scheme + escaped(path) }

  /// Returns a path as a relative URI (RFC 3986).
  static func escaped(_ path: String) -> String {
    ConfigPath.segments(of: path).map { Quoting.url($0) }.joined(separator: "/")
  }

  /// Returns the path that `uri(of:)` made the URI from; nil for any other URI.
  static func path(of uri: String) -> String? {
    guard uri.hasPrefix(scheme) else { return nil }
    return ConfigPath.unescape(String(uri.dropFirst(scheme.count)))
  }
}
