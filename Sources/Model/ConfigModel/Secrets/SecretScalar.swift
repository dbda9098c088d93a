/// A value that is a secret, or a text into which references have put secrets.
public struct SecretScalar: Hashable, Sendable {
  public enum Part: Hashable, Sendable {
    case text(String)
    /// A secret, and the place where it is written.
    case secret(Secret, SourceSpan)
    /// A secret that the reconciler percent-encodes after opening it.
    case urlEncoded(Secret, SourceSpan, times: Int)
  }

  public var type: SecretType
  /// The parts whose texts make the value.
  public var parts: [Part]

  public init(_ type: SecretType, parts: [Part]) {
    self.type = type
    self.parts = parts
  }

  /// The size of the parts as they are written, for limits.
  public var byteCount: Int { parts.reduce(0) { $0 + $1.written.utf8.count } }
}

extension SecretScalar.Part {
  /// The text, or that of the secret in its file.
  public var written: String {
    switch self {
    case .text(let text): text
    case .secret(let secret, _): secret.written
    case .urlEncoded(let secret, _, let times): "\(secret.written)|url*\(times)"
    }
  }

  /// The secret, its position, and the number of times to percent-encode it; nil for text.
  public var use: (secret: Secret, span: SourceSpan, encodings: Int)? {
    switch self {
    case .text: nil
    case .secret(let secret, let span): (secret, span, 0)
    case .urlEncoded(let secret, let span, let times): (secret, span, times)
    }
  }

  /// Returns the part, percent-encoded a further number of times.
  public func percentEncoded(times: Int) -> SecretScalar.Part {
    guard times > 0 else { return self }
    guard let use else {
      return .text(String(decoding: Quoting.url(written.utf8, times: times), as: UTF8.self))
    }
    return .urlEncoded(use.secret, use.span, times: use.encodings + times)
  }
}

/// The value of a key that has secrets in it. The reconciler opens them and fills them in.
public final class SecretTemplate: Hashable, Sendable {
  public let value: ConfigValue
  /// The value as JSON, with the written form of each secret. Two templates are equal if this is.
  private let written: [UInt8]

  /// The size of the value as it is written, for limits.
  public var byteCount: Int { written.count }

  /// - Returns: nil if the value has no secret.
  public init?(_ value: ConfigValue) {
    guard value.hasSecret else { return nil }
    self.value = value
    written = value.replacingSecrets { scalar, span in
      .sequence(scalar.parts.map { ConfigValue(.string($0.written), at: span) })
    }.canonicalJSON(nulls: .kept)
  }

  public static func == (left: SecretTemplate, right: SecretTemplate) -> Bool {
    left.written == right.written
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(written) }
}

extension ConfigValue {
  public var hasSecret: Bool {
    switch content {
    case .secret: true
    case .sequence(let items): items.contains(where: \.hasSecret)
    case .map(let members): members.contains(where: \.value.hasSecret)
    case .null, .boolean, .number, .string: false
    }
  }

  /// The secrets in the value, each with the place where it is written.
  public var secrets: [(secret: Secret, span: SourceSpan)] {
    switch content {
    case .secret(let scalar):
      scalar.parts.compactMap(\.use).map { ($0.secret, $0.span) }
    case .sequence(let items): items.flatMap(\.secrets)
    case .map(let members): members.flatMap(\.value.secrets)
    case .null, .boolean, .number, .string: []
    }
  }

  /// Returns the value with other content in the place of each secret.
  public func replacingSecrets(
    _ replacement: (SecretScalar, SourceSpan) throws -> Content
  ) rethrows -> ConfigValue {
    if case .secret(let scalar) = content {
      return ConfigValue(try replacement(scalar, span), at: span)
    }
    return try mappingChildren { _, child in try child.replacingSecrets(replacement) }
  }

  /// Returns the value with each member or item replaced. The name of an item is its number, from 0.
  public func mappingChildren(
    _ transform: (_ name: String, ConfigValue) throws -> ConfigValue
  ) rethrows -> ConfigValue {
    switch content {
    case .sequence(let items):
      ConfigValue(.sequence(try items.enumerated().map { try transform(String($0), $1) }), at: span)
    case .map(let members):
      ConfigValue(
        .map(
          try members.map {
            Member(key: $0.key, keySpan: $0.keySpan, value: try transform($0.key, $0.value))
          }),
        at: span)
    case .null, .boolean, .number, .string, .secret: self
    }
  }
}
