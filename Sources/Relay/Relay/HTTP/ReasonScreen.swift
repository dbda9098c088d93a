import TextCoding

/// Keeps encoded secrets out of the reason for a rejection, after their exact values have been redacted.
///
/// No list of encodings is complete, so beside secrets, only a reason that reads like prose passes.
struct ReasonScreen {
  /// The shortest part of a secret that counts as a quotation, and the shortest whole secret that does.
  private static let fragment: Int = 8
  private static let shortestSecret: Int = 4
  private static let longestWord: Int = 24
  private static let mostDigits: Int = 16

  let secrets: [String]

  func screened(_ reason: String) -> String {
    secrets.isEmpty || Self.isProse(reason) && !quotesSecret(reason)
      ? reason : "the reason is omitted, since it may quote a secret"
  }

  private static func isProse(_ reason: String) -> Bool {
    !reason.contains(/\\|%[0-9A-Fa-f]{2}|&#?\w+;/) && reason.count(where: \.isNumber) <= mostDigits
      && reason.split { !$0.isLetter && !$0.isNumber }.allSatisfy { $0.count <= longestWord }
  }

  private func quotesSecret(_ reason: String) -> Bool {
    let text: [UInt8] = Self.essence(of: reason)
    let fragments = Set(text.indices.map { text[$0...].prefix(Self.fragment) })
    return secrets.lazy.flatMap(Self.encodings).map(Self.essence).contains { form in
      guard form.count > Self.fragment else {
        return form.count >= Self.shortestSecret && text.firstRange(of: form) != nil
      }
      return (0...form.count - Self.fragment).contains {
        fragments.contains(form[$0...].prefix(Self.fragment))
      }
    }
  }

  private static func encodings(of secret: String) -> [String] {
    // Base64 depends on the secret's offset within the encoded text.
    let base64: [String] = (0..<3).map {
      String(Base64.unpadded.encode(secret.utf8.dropFirst($0)).dropLast())
    }
    return [secret] + base64
      + [10, 16].map { radix in secret.utf8.map { String($0, radix: radix) }.joined() }
  }

  /// The letters and digits, in lower case.
  private static func essence(of text: String) -> [UInt8] {
    Array(text.lowercased().filter { $0.isLetter || $0.isNumber }.utf8)
  }
}
