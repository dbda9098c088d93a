import ConfigModel

/// The content of one file, before layers join it with others. Except for Jsonnet, it depends only
/// on the file's bytes and path and on the settings.
struct ParsedFile: Sendable {
  enum Content: Sendable {
    /// A structured file without its root `$schema`.
    case value(ConfigValue)
    /// A file with several documents, each with the name that it is published under.
    case documents([ConfigValue.Member])
    case raw([UInt8])
    /// The file is malformed, unreadable or empty.
    case nothing
  }

  var content = Content.nothing
  var diagnostics: [Diagnostic] = []
  /// The places of the references in each text, by the place of the text.
  var references: ReferencePlaces = [:]
  /// The schema that the file itself names.
  var schema: NamedSchema?
  /// The root `$schema`. It is not published, but a schema may demand it.
  var schemaMember: ConfigValue.Member?
  /// The value for schemas to check if the file is empty, or has nothing but a `$schema`.
  var unwritten: ConfigValue?
  var hasSecrets = false
  var isSOPS: Bool = false
  /// True if SOPS has encrypted the file as one value, which is then published like a raw file.
  var isEncryptedAsWhole: Bool = false
}

typealias ReferencePlaces = [SourceSpan: [SourceSpan]]
