/// The settings of a rule under `files` that say how a file is read.
struct FileReading: Hashable, Sendable {
  enum Documents: Hashable, Sendable {
    /// The file holds a single document.
    case one
    /// Each document is published under its number, from 0.
    case numbered
    /// Each document is published under its own text at this path of keys, such as `metadata.name`.
    case named([String])
    /// Each document is a layer, which may apply only to some Spring profiles.
    case layered
  }

  enum Lists: Hashable, Sendable {
    /// A list is published as one value, in compact JSON.
    case whole
    /// Each element of a list is published under its number, from 0.
    case indexed
  }

  /// The treatment of a file's extension in its key.
  enum FileExtension: String, Hashable, Sendable, CaseIterable { case keep, drop }

  /// The format of the file; nil if its name decides.
  var syntax: FileParser.Format?
  var documents = Documents.one
  var lists = Lists.whole
  var lines: LineReading = LineReading()
  var convention: Composition.Convention?
  /// See `Composition.keepsInterpolation`.
  var keepsInterpolation: Bool = false
  /// True if a raw file loses the whitespace around its text.
  var trims: Bool = false
  /// Nil if only a raw file keeps its extension.
  var fileExtension: FileExtension?

  var dialect: YAMLDialect { convention.map { .tool($0) } ?? .core }

  /// True for a `.properties` file whose names nest at their dots.
  var nestsNames: Bool { syntax == .properties && lines.names == .nested }

  /// True if the file's name alone decides how its bytes are read.
  var isByName: Bool { syntax == nil && documents == .one && convention == nil }

  /// Removes what JavaScript's `trim` does, which git2consul uses. A binary file stays as it is.
  static func trimmed(_ bytes: [UInt8]) -> [UInt8] {
    func isContent(_ scalar: Unicode.Scalar) -> Bool {
      scalar == "\u{85}" || !scalar.properties.isWhitespace && scalar != "\u{feff}"
    }
    guard let text = String(validating: bytes, as: UTF8.self)?.unicodeScalars else { return bytes }
    guard let first = text.firstIndex(where: isContent), let last = text.lastIndex(where: isContent)
    else { return [] }
    return Array(String(text[first...last]).utf8)
  }
}
