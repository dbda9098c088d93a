// The file is one line, and then its body:
//
//     FORMAT FORM DIGEST
//
// DIGEST is the SHA-256 of the body in base64. With the FORM `plain` the body is the content. With `encrypted`
// it is nonce, ciphertext and tag of the same by AES-256-GCM, whose key comes from the key file by HKDF-SHA256.
import Crypto
import Foundation
package import HostSystem

/// A private file with a checksum, which is replaced atomically and may be encrypted.
package struct CheckedFile: Sendable {
  private static let keyBytes: Int = 32

  package let path: String
  package let keyFile: String?
  private let format: String

  /// - Parameter format: the name and the version of the content's format.
  package init(path: String, keyFile: String?, format: String) {
    self.path = path
    self.keyFile = keyFile
    self.format = format
  }

  /// - Throws: `FileProblem`.
  package func write(_ content: [UInt8]) throws {
    var body: [UInt8] = content
    if let key: SymmetricKey = try key() {
      let sealed: AES.GCM.SealedBox = try AES.GCM.seal(content, using: key)
      body = Array(sealed.nonce) + Array(sealed.ciphertext) + Array(sealed.tag)
    }
    let head: [UInt8] = head(keyFile == nil ? "plain" : "encrypted", body: Data(body))
    try StagedFile(head + body, for: path, .ownerOnly).commit()
  }

  /// - Throws: `FileProblem`.
  package func read() throws -> [UInt8] {
    let resolved: String = URL(filePath: path).resolvingSymlinksInPath().path
    guard let attributes = try? FileManager.default.attributesOfItem(atPath: resolved),
      let bytes = FileManager.default.contents(atPath: path)
    else { throw FileProblem(failedTo: "read", path) }
    guard let owner = (attributes[.ownerAccountID] as? NSNumber)?.uint32Value,
      let mode = (attributes[.posixPermissions] as? NSNumber)?.intValue,
      owner == geteuid() || owner == 0, mode & 0o022 == 0
    else {
      throw problem("is writable by other users")
    }
    let body: Data = bytes.drop { $0 != UInt8(ascii: "\n") }.dropFirst()
    if bytes.starts(with: head("plain", body: body)) { return Array(body) }
    guard bytes.starts(with: head("encrypted", body: body)) else {
      throw problem("is corrupt, or not in the format '\(format)'")
    }
    guard let key = try key() else { throw problem("is encrypted, but no key file is configured") }
    guard let opened = try? AES.GCM.open(.init(combined: Data(body)), using: key) else {
      throw problem("is encrypted with a different key")
    }
    return Array(opened)
  }

  /// - Throws: `FileProblem` if the key file can't be used.
  package func checkKey() throws { _ = try key() }

  package func problem(_ text: String) -> FileProblem { FileProblem("'\(path)' \(text)") }

  private func key() throws -> SymmetricKey? {
    guard let file: String = keyFile else { return nil }
    guard let bytes = FileManager.default.contents(atPath: file) else {
      let reason: String = String(cString: strerror(errno))
      throw FileProblem("can't read \(SecretPath.display(file)): \(reason)")
    }
    guard bytes.count >= CheckedFile.keyBytes else {
      throw FileProblem("the key file '\(file)' is shorter than \(CheckedFile.keyBytes) bytes")
    }
    return HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: bytes), info: Data(format.utf8),
      outputByteCount: CheckedFile.keyBytes)
  }

  private func head(_ form: String, body: Data) -> [UInt8] {
    Array("\(format) \(form) \(Data(SHA256.hash(data: body)).base64EncodedString())\n".utf8)
  }
}
