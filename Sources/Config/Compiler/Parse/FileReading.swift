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

  /// The format of the file; nil if its name decides.
  var syntax: FileParser.Format?
  var documents = Documents.one
  var lists = Lists.whole
  var lines: LineReading = LineReading()
  var convention: Composition.Convention?

  /// Helm and Hiera take the last of repeated keys, while Spring refuses them.
  var mergeKeys: YAMLComposer.MergeKeys {
    convention == .helm || convention == .hiera ? .repeatable : .applied
  }

  /// True for a `.properties` file whose names nest at their dots.
  var nestsNames: Bool { syntax == .properties && lines.names == .nested }

  /// True if the file's name alone decides how its bytes are read.
  var isByName: Bool { syntax == nil && documents == .one && convention == nil }
}
