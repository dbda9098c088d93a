import Foundation

/// A client of Vault or OpenBao: of the transit engine, and of version 2 of the key-value engine.
package struct Vault: Hashable, Sendable {
  package var address: String
  /// A file with the token. It is read for each request, so that an agent can renew it.
  package var tokenFile: String
  package var authoritiesFile: String?

  package init(address: String, tokenFile: String, authoritiesFile: String? = nil) {
    (self.address, self.tokenFile, self.authoritiesFile) = (address, tokenFile, authoritiesFile)
  }

  private struct Answer<Content: Decodable>: Decodable { var data: Content }

  func encrypt(_ bytes: [UInt8], mount: String, key: String) async throws(KeyServiceError)
    -> [UInt8]
  {
    struct Encrypted: Decodable { var ciphertext: String }
    let answer: Encrypted = try await ask(
      "\(mount)/encrypt/\(key)", ["plaintext": Data(bytes).base64EncodedString()])
    return Array(answer.ciphertext.utf8)
  }

  func decrypt(_ bytes: [UInt8], mount: String, key: String) async throws(KeyServiceError)
    -> [UInt8]
  {
    struct Decrypted: Decodable { var plaintext: Data }
    let answer: Decrypted = try await ask(
      "\(mount)/decrypt/\(key)", ["ciphertext": String(decoding: bytes, as: UTF8.self)])
    return [UInt8](answer.plaintext)
  }

  /// Returns the fields of a secret that are texts, integers or booleans, and the secret's version.
  ///
  /// - Parameter path: `MOUNT/NAME` as for `vault kv get`, or the API's `MOUNT/data/NAME`.
  package func secret(at path: String) async throws(KeyServiceError) -> (
    fields: [String: String], version: Int
  ) {
    var names = path.split(separator: "/")
    if !names.dropFirst().dropLast().contains("data") {
      names.insert("data", at: min(1, names.count))
    }
    // Only the key-value engine answers in this form. So a repository can't publish other answers, such as
    // the one with the token.
    let answer: Versioned = try await ask(names.joined(separator: "/"), nil)
    return (answer.data.compactMapValues(\.text), answer.metadata.version)
  }

  private struct Versioned: Decodable {
    struct Metadata: Decodable { var version: Int }
    var data: [String: Field]
    var metadata: Metadata
  }

  private struct Field: Decodable {
    var text: String?

    init(from decoder: any Decoder) throws {
      let field = try decoder.singleValueContainer()
      text =
        (try? field.decode(String.self)) ?? (try? field.decode(Int64.self))?.description
        ?? (try? field.decode(Bool.self))?.description
    }
  }

  private func ask<Content: Decodable>(
    _ path: String, _ fields: [String: String]?
  ) async throws(KeyServiceError) -> Content {
    let escaped = path.split(separator: "/").map(ServiceRequest.escaped).joined(separator: "/")
    var request = try ServiceRequest(
      to: "Vault", at: address + (address.hasSuffix("/") ? "v1/" : "/v1/") + escaped)
    request.authoritiesFile = authoritiesFile
    request.headers = ["X-Vault-Token": try PrivateFile.word(in: tokenFile)]
    if let fields { try request.setBody(fields) }
    let answer: Answer<Content> = try await request.answer { status, _ in
      switch status {
      case 403: "the token has ended, or has no right to '\(path)'"
      case 404: "there is no '\(path)'"
      case 503: "it is sealed, or not ready"
      default: "it refuses '\(path)'"
      }
    }
    return answer.data
  }
}

extension Vault {
  /// Creates a client from the fields `address`, `tokenFile` and `caFile` of a file.
  package init(_ fields: [String: String]) {
    self.init(
      address: fields["address"] ?? "", tokenFile: fields["tokenFile"] ?? "",
      authoritiesFile: fields["caFile"])
  }
}
