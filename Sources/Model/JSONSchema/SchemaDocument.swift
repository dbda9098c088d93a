public import ConfigModel

/// A parsed schema file.
public struct SchemaDocument: Sendable {
  /// URI of the file. It is the base of all references in the file unless an `$id` sets another
  /// base.
  public var uri: String
  public var root: ConfigValue

  public init(uri: String, root: ConfigValue) {
    self.uri = uri
    self.root = root
  }
}

/// A reference from a schema to another document.
public struct SchemaRequest: Hashable, Sendable {
  /// Absolute URI of the document, without a fragment.
  public var uri: String
  /// The reference as it is written in the schema, without its fragment.
  public var reference: String
  /// URI of the document that contains the reference.
  public var source: String
}

/// Draft of documents that have no `$schema`.
public enum UndeclaredDraft: Sendable {
  case draft2020
  /// The draft of the schema that refers to the document.
  case inherited
}

/// Condition under which `format` is checked and not only an annotation (2020-12 validation §7.2).
public enum FormatAssertion: Sendable {
  case always
  /// Formats are checked if the schema's metaschema has the format-assertion vocabulary.
  case byVocabulary
}

/// The formats that a check asserts. Every value has the others.
public enum FormatSet: Comparable, Hashable, Sendable {
  /// The formats that the schema's own draft defines.
  case standard
  /// Also those of later drafts, and `cidr`, `url`, `host-port` and `go-duration`.
  case extended
}

/// An error in a schema, or a warning about it.
public struct SchemaProblem: Hashable, Sendable {
  public enum Kind: Hashable, Sendable {
    /// The schema or a part of it is invalid.
    case malformed
    /// A reference leads to no schema.
    case unresolved
    /// The draft of the schema is not supported.
    case draft
    /// The schema exceeds a limit.
    case limit
    /// A keyword or a format is unknown, and checks nothing. This is a warning: the schema is still used.
    case suspicious
  }

  public var kind: Kind
  public var span: SourceSpan
  public var message: String
  public var hint: String?
}

/// A violation of a schema by a value.
public struct SchemaFinding: Hashable, Sendable {
  public enum Kind: Hashable, Sendable, CaseIterable {
    case type, value, range, length, pattern, format, items, unknownKey, missingKey, mismatch
    /// A limit ended the check, so it is unknown whether the value is valid.
    case limit
  }

  /// A step from a value to one inside it.
  public enum Step: Hashable, Sendable {
    case key(String)
    case item(Int)
  }

  public var kind: Kind
  /// Position of the violation in the checked file.
  public var span: SourceSpan
  /// Position of the violated keyword in the schema file.
  public var keyword: SourceSpan
  /// Steps from the root of the checked file to the value.
  public var path: [Step]
  public var message: String
  public var hint: String?
}
