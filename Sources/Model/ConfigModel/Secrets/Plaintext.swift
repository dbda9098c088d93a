/// The bytes of an opened secret, or of a private key.
///
/// Interpolation, `dump` and logs show `(sealed)`, and the type is not `Encodable`. `exposed` is the only
/// way to the bytes.
public struct Plaintext: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
  /// The text that every output shows in the place of a secret.
  public static let redacted = "(sealed)"

  public let exposed: [UInt8]

  public init(_ bytes: some Sequence<UInt8>) { exposed = Array(bytes) }

  /// Takes the text of a file or a pipe. A single line loses the line break at its end; several lines, such as a
  /// key in PEM, stay as they are.
  public init(entered text: String) {
    let end = text.firstIndex { $0 == "\n" || $0 == "\r\n" }
    self.init(end != nil && end == text.indices.last ? text.dropLast().utf8 : text[...].utf8)
  }

  public var description: String { Plaintext.redacted }
  public var customMirror: Mirror { Mirror(self, children: []) }
}
