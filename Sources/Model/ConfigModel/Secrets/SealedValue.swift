// The text of a sealed value: `sealed.v1.TYPE.SCOPE.PAYLOAD`. The payload is base64url without padding of
//
//   repository | file | path | count of recipients | (key id: 8 bytes | wrapped key)… | ciphertext | CRC-32C
//
// with texts, bytes and counts as `BinaryCoding` writes them. The checksum covers the text before the payload,
// too. It lets CI find a damaged value without a key; the ciphertext's own tag protects against intent. Each
// value has exactly one text.

import BinaryCoding
import Foundation
import TextCoding

/// The place for which a value was sealed. The value opens nowhere else.
public struct SecretBinding: Hashable, Sendable, CustomStringConvertible {
  public enum Scope: String, Hashable, Sendable, CaseIterable {
    /// The value opens at one path of one file.
    case value
    /// The value opens in each file of a namespace's or layer's folder.
    case namespace
    /// The value opens in the whole repository.
    case source
  }

  public let scope: Scope
  /// The `name` in configsync.yaml.
  public let repository: ExactText
  /// The file, or the folder of the namespace; empty for the scope `source`.
  public let file: ExactText
  /// The path in the file, such as `database/password`; empty unless the scope is `value`.
  public let path: ExactText

  public init(_ scope: Scope, repository: String, file: String = "", path: String = "") {
    (self.scope, self.repository) = (scope, ExactText(repository))
    (self.file, self.path) = (ExactText(file), ExactText(path))
  }

  public var description: String {
    switch scope {
    case .value: "'\(path)' in \(file) of repository '\(repository)'"
    case .namespace: "the directory '\(file)/' of repository '\(repository)'"
    case .source: "repository '\(repository)'"
    }
  }
}

/// A value that is encrypted to the public keys of a repository.
public struct SealedValue: Hashable, Sendable {
  /// The value's own key, encrypted to one public key.
  public struct Recipient: Hashable, Sendable {
    public var keyID: UInt64
    public var wrappedKey: [UInt8]

    public init(keyID: UInt64, wrappedKey: [UInt8]) {
      self.keyID = keyID
      self.wrappedKey = wrappedKey
    }
  }

  /// The beginning of each text.
  public static let mark = "sealed.v1."
  /// Limit of the public keys of a value. A text with more is malformed.
  public static let mostRecipients = 16

  public let type: SecretType
  public let binding: SecretBinding
  public let recipients: [Recipient]
  public let ciphertext: [UInt8]
  /// All bytes before the ciphertext, which it authenticates.
  public let header: [UInt8]
  public let text: String

  /// - Parameter encrypt: returns the ciphertext for the header.
  public init(
    _ type: SecretType, _ binding: SecretBinding, _ recipients: [Recipient],
    encrypt: (_ header: [UInt8]) throws -> [UInt8]
  ) rethrows {
    (self.type, self.binding, self.recipients) = (type, binding, recipients)
    let start = "\(SealedValue.mark)\(type.rawValue).\(binding.scope.rawValue)."
    var writer = ByteWriter()
    writer.write(raw: start.utf8)
    for part in [binding.repository, binding.file, binding.path] { writer.write(part.bytes) }
    writer.write(UInt32(recipients.count))
    for recipient in recipients {
      writer.write(recipient.keyID)
      writer.write(recipient.wrappedKey)
    }
    header = writer.bytes
    ciphertext = try encrypt(header)
    writer.write(ciphertext)
    writer.write(crc32c(writer.bytes[...]))
    text = start + Base64.url.encode(writer.bytes.dropFirst(start.utf8.count))
  }

  /// Reads a text; nil if it is no sealed value, or was cut or changed.
  public init?(_ text: String) {
    let parts = text.utf8.split(separator: UInt8(ascii: ".")).map {
      String(decoding: $0, as: UTF8.self)
    }
    guard parts.count == 5, let type = SecretType(rawValue: parts[2]),
      let scope = SecretBinding.Scope(rawValue: parts[3]), let payload = Base64.url.decode(parts[4])
    else { return nil }
    var reader = ByteReader(payload)
    do {
      let binding = SecretBinding(
        scope, repository: try reader.readString(), file: try reader.readString(),
        path: try reader.readString())
      let count = try reader.readCount(minimumSize: 12)
      guard (1...SealedValue.mostRecipients).contains(count) else { return nil }
      let recipients = try (0..<count).map { _ in
        Recipient(keyID: try reader.read(UInt64.self), wrappedKey: try reader.readBytes())
      }
      try self.init(type, binding, recipients) { _ in try reader.readBytes() }
    } catch {
      return nil
    }
    // This checks the version and the checksum, too.
    guard self.text == text else { return nil }
  }

  /// Returns the ranges of all texts in `bytes` that have the form of a sealed value, damaged or not.
  public static func ranges(in bytes: [UInt8]) -> [Range<Int>] {
    var ranges: [Range<Int>] = []
    var from = 0
    while let start = bytes[from...].firstRange(of: Array(mark.utf8)) {
      let rest = bytes[start.upperBound...].prefix {
        Base64.isURLDigit($0) || $0 == UInt8(ascii: ".")
      }
      if rest.count >= shortestPayload { ranges.append(start.lowerBound..<rest.endIndex) }
      from = rest.endIndex
    }
    return ranges
  }

  /// A length that each payload exceeds. Shorter texts with the mark are ordinary words.
  public static let shortestPayload = 128

  public static func == (left: SealedValue, right: SealedValue) -> Bool { left.text == right.text }
  public func hash(into hasher: inout Hasher) { hasher.combine(text) }
}

extension SealedValue {
  /// The file at the top of a repository that has its public keys, unless `sealTo` names another.
  package static let defaultKeyFile: String = ".configsync.pub"
}
