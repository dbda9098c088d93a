import BinaryCoding
import ConfigModel
import TextCoding

/// Finds values whose format shows that they are secrets: private keys, and URLs with a password.
package enum UnsealedSecrets {
  private typealias Bytes = ArraySlice<UInt8>
  private typealias Secret = (kind: String, bytes: Bytes)

  /// The fewest characters of Base64 after a PEM header that count as a key, and not as an ellipsis.
  private static let keyCharacters: Int = 8
  private static let ageKeyCharacters: Int = 58
  private static let pemStart: [UInt8] = Array("-----BEGIN ".utf8)
  /// `pemStart` in Base64, as a Kubernetes Secret has it.
  private static let encodedPEMStart: [UInt8] = Array("LS0tLS1CRUdJTi".utf8)
  private static let ageStart: [UInt8] = Array("AGE-SECRET-KEY-1".utf8)
  private static let schemeEnd: [UInt8] = Array("://".utf8)
  /// The end of the credentials in a data source name of Go's MySQL driver.
  private static let dsnHost: [UInt8] = Array("@tcp(".utf8)
  /// The length of the shortest match, `a://:b@c`.
  private static let shortestBytes: Int = 8

  package static func areIn(_ bytes: [UInt8]) -> Bool { !secrets(in: bytes).isEmpty }

  /// Returns a warning for each such secret among the strings of a value. None quotes it.
  static func warnings(in value: ConfigValue) -> [Diagnostic] {
    var found: [Diagnostic] = []
    add(value, to: &found)
    return found
  }

  static func warnings(in bytes: [UInt8], at span: SourceSpan) -> [Diagnostic] {
    secrets(in: bytes).prefix(CompilerLimits.mistakesPerFile).map { kind, secret in
      Diagnostic(
        .secretUnsealed, at: span, "the value contains \(kind) in plaintext",
        hint: "seal it with 'configsync secret seal', and rotate it if it was pushed"
      ).asMistake(String(chainHash(secret, after: 0)))
    }
  }

  private static func add(_ value: ConfigValue, to found: inout [Diagnostic]) {
    switch value.content {
    case .string(var text):
      guard text.utf8.count >= shortestBytes, found.count < CompilerLimits.mistakesPerFile,
        text.withUTF8({ mayHaveSecret(UnsafeRawBufferPointer($0)) })
      else { return }
      found += warnings(in: Array(text.utf8), at: value.span)
    case .sequence(let items): for item in items { add(item, to: &found) }
    case .map(let members): for member in members { add(member.value, to: &found) }
    case .null, .boolean, .number, .secret: break
    }
  }

  /// Rules out most strings without copying them.
  private static func mayHaveSecret(_ bytes: UnsafeRawBufferPointer) -> Bool {
    bytes.contains(sequence: schemeEnd) || bytes.contains(sequence: dsnHost)
      || bytes.count > pemStart.count * 3
        && [pemStart, encodedPEMStart, ageStart].contains { bytes.contains(sequence: $0) }
  }

  private static func secrets(in bytes: [UInt8]) -> [Secret] {
    func texts(after marker: [UInt8]) -> [Bytes] {
      SourceText.contains(marker, in: bytes)
        ? bytes.ranges(of: marker).map { bytes[$0.upperBound...] } : []
    }
    let decoded: [UInt8] =
      bytes.starts(with: encodedPEMStart)
      ? Base64.decodeLeniently(String(decoding: bytes, as: UTF8.self)).map(Array.init) ?? [] : []
    let keys: [Bytes] =
      texts(after: pemStart).compactMap(privateKey)
      + texts(after: ageStart).map { $0.prefix { $0.isLetter || $0.isDigit } }.filter {
        $0.count == ageKeyCharacters
      }
    let names: [Bytes] = texts(after: dsnHost).map { rest in
      let end: Int = rest.startIndex - dsnHost.count
      let start: Int = bytes[..<end].lastIndex { $0 <= 0x20 || "\"'/".utf8.contains($0) } ?? -1
      return bytes[(start + 1)...end]
    }
    let passwords: [Bytes] = (texts(after: schemeEnd) + names).compactMap(password)
    return keys.map { ("a private key", $0) } + passwords.map { ("a URL with a password", $0) }
      + (decoded.isEmpty ? [] : secrets(in: decoded))
  }

  /// Returns the Base64 of a PEM block; nil unless that is a private key without a passphrase.
  private static func privateKey(in block: Bytes) -> Bytes? {
    let label: Bytes = block.prefix { $0 != UInt8(ascii: "-") }
    // JSON in a raw file writes line breaks as escapes.
    let body: [UInt8] = Array(
      block[label.endIndex...].drop { $0 == UInt8(ascii: "-") }.prefix { $0 != UInt8(ascii: "-") }
    ).replacing("\\n".utf8, with: []).filter { $0 > 0x20 }
    let start: Bytes = body.prefix { $0.isLetter || $0.isDigit || "+/".utf8.contains($0) }
    guard label.contains("PRIVATE KEY".utf8), !label.contains("ENCRYPTED".utf8),
      start.count >= keyCharacters || body.starts(with: "Version:".utf8)
    else { return nil }
    return body[...]
  }

  /// Returns the literal password in what follows a URL's scheme; nil if there is none.
  private static func password(in rest: Bytes) -> Bytes? {
    let url: Bytes = rest.prefix(CompilerLimits.keyBytes).prefix {
      $0 > 0x20 && !"\"'`".utf8.contains($0)
    }
    var authority: Bytes = url.prefix { !"/?#".utf8.contains($0) }
    // JDBC puts its parameters after the host and port, with semicolons.
    let host: Bytes = authority.prefix { $0 != UInt8(ascii: ";") }
    if host.drop(while: { $0 != UInt8(ascii: ":") }).dropFirst().allSatisfy(\.isDigit) {
      authority = host
    }
    var candidates: [Bytes] = []
    if let at: Int = authority.lastIndex(of: UInt8(ascii: "@")),
      let colon: Int = authority[..<at].firstIndex(of: UInt8(ascii: ":")),
      // A placeholder for the user may have a default after a colon.
      !isInPlaceholder(after: authority[..<colon])
    {
      candidates.append(authority[(colon + 1)..<at])
    }
    // JDBC takes the password as a parameter.
    let parameter: String = "password="
    for part in url.split(whereSeparator: { "?&;".utf8.contains($0) }).dropFirst()
    where String(decoding: part.prefix(parameter.count), as: UTF8.self).lowercased() == parameter {
      candidates.append(part.dropFirst(parameter.count))
    }
    return candidates.first { !isPlaceholder($0) }
  }

  private static func isInPlaceholder(after text: Bytes) -> Bool {
    text.count { $0 == UInt8(ascii: "{") } > text.count { $0 == UInt8(ascii: "}") }
  }

  /// Returns true for a reference, a variable of another tool, or a mask. A URL would escape their characters.
  private static func isPlaceholder(_ text: Bytes) -> Bool {
    text.allSatisfy { $0 == UInt8(ascii: "*") } || text.first == UInt8(ascii: "$")
      || ["{}", "<>", "[]"].contains { $0.utf8.allSatisfy(text.contains) }
      || text.contains("${".utf8) || text.contains("$(".utf8)
      || text.contains("%(".utf8) || text.elementsEqual("%s".utf8)
      || text.first == UInt8(ascii: "%") && text.last == UInt8(ascii: "%")
  }
}
