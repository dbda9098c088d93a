import TextCoding

/// A secret as a repository has it: encrypted, or as a reference to another store. It holds no plaintext.
public enum Secret: Hashable, Sendable {
  case sealed(SealedValue)
  /// The leaf at an index of a file that SOPS has encrypted.
  case sops(SOPSFile, leaf: Int)
  case external(ExternalSecret)

  /// The text in the file. It stays the same if the secret moves, or if other values of its file change.
  public var written: String {
    switch self {
    case .sealed(let value): value.text
    case .sops(let file, let leaf): file.leaves[leaf].text
    case .external(let reference): reference.description
    }
  }

  /// A text that all spellings of one secret have in common. Other secrets may have it, too.
  public var family: String {
    switch self {
    case .sealed(let value): value.text
    // SOPS does not authenticate the type.
    case .sops: Base64.padded.encode(SOPSCiphertext(written)?.tag ?? [])
    case .external(.vault(let path, let field)):
      // All versions of a secret have one owner.
      ConfigPath.segments(of: path.replacing(/\/?\?version=[0-9]+$/, with: ""))
        .filter { $0 != "data" }.joined(separator: "/") + "#" + field
    case .external(.file(let path)): ConfigPath.segments(of: path).last ?? path
    }
  }

  /// Returns true if two secrets of one `family` may be the same. The compiler does not know the folder from which
  /// relative paths count.
  public func mayBe(_ other: Secret) -> Bool {
    guard case .external(.file(let left)) = self, case .external(.file(let right)) = other else {
      return true
    }
    return [(left, right), (right, left)].contains {
      $0 == $1 || $0.hasPrefix("/") && $0.hasSuffix("/" + $1)
    }
  }
}

/// The type of a secret's value, which is visible without a key.
public enum SecretType: String, Hashable, Sendable, CaseIterable {
  case string, integer, number, boolean

  /// Returns the value that opened bytes stand for; nil if they are not of this type.
  public func content(of plaintext: Plaintext) -> ConfigValue.Content? {
    guard let text = String(validating: plaintext.exposed, as: UTF8.self) else { return nil }
    switch self {
    case .string: return plaintext.exposed.contains(0) ? nil : .string(text)
    case .boolean: return Bool(text).map { .boolean($0) }
    case .integer, .number:
      let number = /-?(?:0|[1-9][0-9]*)((?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)/
      guard let match = text.wholeMatch(of: number.matchingSemantics(.unicodeScalar)) else {
        return nil
      }
      return self == .number || match.output.1.isEmpty ? .number(text) : nil
    }
  }
}

/// A reference to a secret in another store, which the reconciler reads.
public enum ExternalSecret: Hashable, Sendable, CustomStringConvertible {
  case vault(path: String, field: String)
  case file(path: String)

  /// Returns true if a text begins with the name of a known store.
  public static func isNamed(by text: some StringProtocol) -> Bool {
    text.utf8.starts(with: "vault:".utf8) || text.utf8.starts(with: "file:".utf8)
  }

  /// Reads `vault:PATH#FIELD` or `file:PATH`; nil if a part is missing, or if the path has `.` or `..`.
  public init?(_ text: String) {
    guard let match = text.wholeMatch(of: /(vault|file):(\/?)([^#]+)(?:#(.+))?/) else { return nil }
    let (_, store, slash, path, field) = match.output
    let names = ConfigPath.segments(of: String(path))
    // A volume of Kubernetes has each file a second time, below `..data`.
    guard names.allSatisfy({ !["", "."].contains($0) && !$0.hasPrefix("..") }) else { return nil }
    switch (store, field) {
    case ("vault", let field?) where names.count > 1:
      self = .vault(path: String(path), field: String(field))
    case ("file", nil): self = .file(path: String(slash + path))
    default: return nil
    }
  }

  public var description: String {
    switch self {
    case .vault(let path, let field): "vault:\(path)#\(field)"
    case .file(let path): "file:\(path)"
    }
  }
}

/// The reason why a secret does not open. It never contains a secret.
public struct SecretFailure: Error, Hashable, Sendable, CustomStringConvertible {
  public enum Kind: Hashable, Sendable {
    /// The process lacks a key or a setting, or the other store lacks the secret.
    case inaccessible
    /// The secret is damaged, or belongs elsewhere.
    case invalid
    /// A service does not answer. A later attempt may succeed.
    case unavailable
  }

  public var kind: Kind
  public var description: String

  public init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
