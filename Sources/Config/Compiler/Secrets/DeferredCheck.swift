public import ConfigModel
import JSONSchema

/// A check of a document by a schema that needs the values of its secrets.
///
/// Later commits share the instance while the document and its schema stay the same.
public final class DeferredCheck: Sendable {
  let program: SchemaProgram
  /// The document's value, with its secrets closed.
  public let value: ConfigValue
  let document: Document
  /// The ids of the schema's files.
  let schemaFiles: [ConfigPath: String?]
  let enforcement: NamedSchema.Enforcement
  let formats: FormatSet

  init(
    program: SchemaProgram, value: ConfigValue, document: Document,
    schemaFiles: [ConfigPath: String?], enforcement: NamedSchema.Enforcement, formats: FormatSet
  ) {
    self.program = program
    self.value = value
    self.document = document
    self.schemaFiles = schemaFiles
    self.enforcement = enforcement
    self.formats = formats
  }

  /// The inputs of a check, without their places.
  public struct Identity: Hashable, Sendable {
    fileprivate var schemaFiles: [ConfigPath: String?]
    fileprivate var enforcement: NamedSchema.Enforcement
    fileprivate var formats: FormatSet
    fileprivate var secrets: SecretTemplate?
    fileprivate var json: [UInt8]
  }

  /// A value that two checks have in common if they give the same result for the same secrets.
  public var identity: Identity {
    Identity(
      schemaFiles: schemaFiles, enforcement: enforcement, formats: formats,
      secrets: SecretTemplate(value),
      json: value.canonicalJSON(nulls: .kept))
  }

  /// False if each violation is only a `Mistake`.
  package var isBinding: Bool { enforcement != .none }

  /// Returns the errors and mistakes of the document. They name the rule, and say nothing of the value, not even
  /// its length.
  ///
  /// - Parameter opened: `value` with its secrets filled in.
  public func violations(in opened: ConfigValue) -> [Diagnostic] {
    SchemaStage.check(program, opened, document, enforcing: formats).diagnostics(under: enforcement)
      .filter { $0.severity == .error || $0.mistake != nil }.map { found in
        let rule = found.related.first.map { " at \($0.span.file):\($0.span.start.line)" } ?? ""
        var hidden: Diagnostic = found
        hidden.message = "\(Diagnostic.afterDecryption), the value violates the rule\(rule)"
        hidden.hint = nil
        return hidden
      }
  }
}

extension Compilation {
  /// Returns true if the same checks and limits apply to the secrets of both.
  package func opensSecrets(like other: Compilation) -> Bool {
    deferredChecks.elementsEqual(other.deferredChecks, by: ===)
      && settings.maximumValueBytes == other.settings.maximumValueBytes
      && settings.allowedCiphertext == other.settings.allowedCiphertext
  }
}
