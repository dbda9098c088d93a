import ConfigModel
import JSONSchema

/// A document that was recognized as a flag file.
struct FlagDocument: Sendable {
  var flags: FlagFile
  var path: ConfigPath
  /// The file that the document comes from; if layers have merged several, that of the highest.
  var file: String
  /// True if a schema has already reported errors in the document.
  var hasSchemaErrors: Bool

  /// Returns false if a document can't be a flag file. This is a fast check, before references are
  /// resolved.
  static func isCandidate(_ document: Document) -> Bool {
    switch document.content {
    case .value(let value): FlagFile.recognizes(value, isUnresolved: ReferenceText.hasReference)
    case .raw(let bytes): isCandidate(raw: bytes)
    }
  }

  /// Returns nil if the document neither names flagd's schema nor has its structure.
  init?(_ document: Document, hasSchemaErrors: Bool) {
    var uris: [String] = document.schemas.map(\.text)
    guard FlagDocument.isCandidate(document) || uris.contains(where: FlagSchema.isFlagd),
      !document.isUnwritten, let value: ConfigValue = FlagDocument.value(of: document)
    else { return nil }
    if case .string(let uri) = value["$schema"]?.content { uris.append(uri) }
    guard FlagFile.recognizes(value) || uris.contains(where: FlagSchema.isFlagd) else { return nil }
    flags = FlagFile(value, segments: ConfigPath.segments(of: document.path.text))
    path = document.path
    file = document.file
    self.hasSchemaErrors = hasSchemaErrors
  }

  private static func isCandidate(raw bytes: [UInt8]) -> Bool {
    let start: UInt8? = bytes.trimmingPrefix([0xef, 0xbb, 0xbf]).first { $0 > UInt8(ascii: " ") }
    return start == UInt8(ascii: "{") && bytes.firstRange(of: Array(#""flags""#.utf8)) != nil
  }

  /// Returns a value as it is published if nulls are dropped.
  private static func droppingNulls(of value: ConfigValue) -> ConfigValue {
    guard case .map(let members) = value.content else { return value }
    return ConfigValue(.map(members.filter { !$0.value.isNothing }), at: value.span)
      .mappingChildren { droppingNulls(of: $1) }
  }

  private static func value(of document: Document) -> ConfigValue? {
    switch document.content {
    case .value(let value): return document.nulls == .keep ? value : droppingNulls(of: value)
    case .raw(let bytes):
      // A raw file may hold anything, so a syntax error only means that it is no flag file.
      var ignored: [Diagnostic] = []
      return FileParser.parse(bytes, of: document.file, .json, &ignored)?.value
    }
  }
}
