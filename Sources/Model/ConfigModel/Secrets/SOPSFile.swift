import TextCoding

/// The parts of a file of SOPS that are needed to open its values and to verify its checksum.
public struct SOPSFile: Hashable, Sendable {
  /// The file's data key, encrypted for one recipient.
  public enum WrappedKey: Hashable, Sendable {
    /// An armored file of age.
    case age(recipient: String, file: String)
    case awsKMS(arn: String, ciphertext: [UInt8], encryptionContext: [String: String])
  }

  /// A value that the checksum covers.
  public struct Leaf: Hashable, Sendable {
    /// `ENC[…]`, or a value in clear text as the checksum takes it.
    public var text: String
    /// The path of an encrypted value, such as `database:password:`; nil for one in clear text.
    public var associatedText: String?
    /// True if quotes around the opened value are syntax, as in a `.env` file.
    public var mayBeQuoted: Bool

    public init(text: String, associatedText: String? = nil, mayBeQuoted: Bool = false) {
      (self.text, self.associatedText, self.mayBeQuoted) = (text, associatedText, mayBeQuoted)
    }
  }

  /// Limit of the recipients of a file. A file with more is refused.
  public static let mostKeys = 100

  public var keys: [WrappedKey] = []
  /// The values in the order of the file.
  public var leaves: [Leaf] = []
  /// The encrypted checksum (`mac`), with the time of the last change as its associated text.
  public var checksum: Leaf
  /// True if the checksum leaves values in clear text out (`mac_only_encrypted`).
  public var coversOnlyEncrypted = false
  /// True if the only leaf is a whole file, which may be binary.
  public var isWholeFile: Bool = false

  public init(checksum: Leaf) { self.checksum = checksum }

  /// Hashes the checksum alone, since each secret of a file is hashed with the file.
  public func hash(into hasher: inout Hasher) { hasher.combine(checksum) }

  /// Returns a value of a `.env` file without its quotes and carriage return, which SOPS takes for parts of it.
  public static func unquoted(_ text: String) -> String {
    let text = text.last == "\r" ? String(text.dropLast()) : text
    guard text.count > 1, let quote = text.first, quote == text.last, "\"'".contains(quote) else {
      return text
    }
    let inner = String(text.dropFirst().dropLast())
    return quote == "'" ? inner : inner.replacing(/\\(["\\$])/) { $0.output.1 }
  }
}

/// The parts of `ENC[AES256_GCM,data:…,iv:…,tag:…,type:…]`.
public struct SOPSCiphertext: Sendable {
  public static let mark = "ENC[AES256_GCM,data:"
  private static let types: [Substring: SecretType] = [
    "str": .string, "time": .string, "int": .integer, "float": .number, "bool": .boolean,
    "bytes": .string,
  ]

  public var ciphertext: [UInt8]
  public var nonce: [UInt8]
  public var tag: [UInt8]
  public var type: SecretType

  /// - Returns: nil if the text is malformed, or a comment.
  public init?(_ text: String) {
    guard text.hasPrefix(SOPSCiphertext.mark), text.hasSuffix("]") else { return nil }
    let fields = text.dropLast().split(separator: ",", omittingEmptySubsequences: false).dropFirst()
    let parts = zip(fields, ["data:", "iv:", "tag:", "type:"]).compactMap { field, name in
      field.hasPrefix(name) ? field.dropFirst(name.count) : nil
    }
    let bytes = parts.prefix(3).compactMap(Base64.padded.decode)
    guard fields.count == 4, parts.count == 4, bytes.count == 3,
      let type = SOPSCiphertext.types[parts[3]]
    else { return nil }
    (ciphertext, nonce, tag, self.type) = (bytes[0], bytes[1], bytes[2], type)
  }
}
