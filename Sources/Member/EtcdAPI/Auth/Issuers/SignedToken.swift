import Foundation
import TextCoding

/// A JSON Web Token, split into its parts. Parsing verifies nothing.
struct SignedToken: Sendable {
  let algorithm: String
  let keyID: String?
  /// True if the header has `crit`, which lists extensions that a verifier must understand.
  let needsExtensions: Bool
  let claims: Claim
  let signedBytes: Data
  let signature: Data

  /// Returns nil unless the string is a JWS in the compact form (RFC 7515, section 7.1).
  init?(_ text: String) {
    let parts: [Substring] = text.utf8
      .split(separator: UInt8(ascii: "."), maxSplits: 3, omittingEmptySubsequences: false)
      .map { Substring($0) }
    guard parts.count == 3, let header: Claim = SignedToken.object(parts[0]),
      let claims: Claim = SignedToken.object(parts[1]),
      let signature: Data = Base64.decodeLeniently(parts[2])
    else { return nil }
    self.algorithm = header["alg"]?.text ?? "none"
    self.keyID = header["kid"]?.text
    self.needsExtensions = header["crit"] != nil
    self.claims = claims
    self.signedBytes = Data(text.utf8.dropLast(parts[2].utf8.count + 1))
    self.signature = signature
  }

  var issuer: String? { claims["iss"]?.text }
  var audiences: [String] { claims["aud"]?.texts ?? [] }
  /// A hash that tells tokens apart within this process.
  var fingerprint: Int { Array(signature).hashValue }

  private static func object(_ part: Substring) -> Claim? {
    guard let bytes: Data = Base64.decodeLeniently(part),
      let value: Claim = try? JSONDecoder().decode(Claim.self, from: bytes), case .object = value
    else { return nil }
    return value
  }
}

/// A JSON value in a token.
enum Claim: Decodable, Sendable {
  case string(String)
  case integer(Int64)
  case fraction(Double)
  case boolean(Bool)
  case list([Claim])
  case object([String: Claim])
  case null

  /// Levels of nesting that are read. Deeper values count as null.
  private static let maxDepth: Int = 8

  init(from decoder: any Decoder) throws {
    let container: any SingleValueDecodingContainer = try decoder.singleValueContainer()
    if let value: String = try? container.decode(String.self) {
      self = .string(value)
    } else if let value: Bool = try? container.decode(Bool.self) {
      self = .boolean(value)
    } else if let value: Int64 = try? container.decode(Int64.self) {
      self = .integer(value)
    } else if let value: Double = try? container.decode(Double.self) {
      self = .fraction(value)
    } else if decoder.codingPath.count >= Claim.maxDepth {
      self = .null
    } else if let value: [Claim] = try? container.decode([Claim].self) {
      self = .list(value)
    } else {
      self = (try? container.decode([String: Claim].self)).map(Claim.object) ?? .null
    }
  }

  /// Returns the member with this name, or else the nested one at this dotted path. Names may
  /// contain dots themselves, as in `kubernetes.io.namespace`.
  subscript(path: String) -> Claim? {
    guard case .object(let members) = self else { return nil }
    if let member: Claim = members[path] { return member }
    for dot in path.indices where path[dot] == "." {
      let rest: String = String(path[path.index(after: dot)...])
      if let nested: Claim = members[String(path[..<dot])]?[rest] { return nested }
    }
    return nil
  }

  /// The value as a string. A fraction has none, since rounding could merge two users.
  var text: String? {
    switch self {
    case .string(let value): value
    case .integer(let value): String(value)
    case .boolean(let value): String(value)
    case .fraction, .list, .object, .null: nil
    }
  }

  /// The strings of a list, or a single value as a list of one.
  var texts: [String] {
    guard case .list(let items) = self else { return text.map { [$0] } ?? [] }
    return items.compactMap(\.text)
  }

  var number: Double? {
    switch self {
    case .integer(let value): Double(value)
    case .fraction(let value): value
    default: nil
    }
  }
}
