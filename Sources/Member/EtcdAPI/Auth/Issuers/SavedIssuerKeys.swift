import Crypto
import Foundation
import HostSystem
import KeyServices
import OpenID
import TextCoding

/// The last fetched keys of an issuer, kept in the data directory so that a member which restarts
/// during an outage of the issuer still accepts its tokens.
///
/// The file is JSON: `version` is 1, `jwks` is the key set in base64, and `origin` is a hash of the
/// issuer's URLs and JWKS file. The keys are valid only while those stay the same.
struct SavedIssuerKeys: Sendable {
  private struct Content: Codable {
    var version: Int = 1
    var origin: String
    var jwks: Data
  }

  private let path: String
  private let origin: String

  /// - Parameter file: the content of the issuer's JWKS file; nil without one.
  init(of setting: IssuerSetting, file: Data?, in directory: String) {
    path = "\(directory)/oidc-keys-\(setting.name).json"
    let urls: Data = Data("\(setting.url)\n\(setting.keysURL ?? "")\n".utf8)
    origin = Base64.url.encode(SHA256.hash(data: urls + (file ?? Data())))
  }

  /// Returns the saved JWKS; nil if there is none for these settings.
  func read() throws -> Data? {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    let bytes: Data = Data(try PrivateFile.read(path).utf8)
    guard let content: Content = try? JSONDecoder().decode(Content.self, from: bytes),
      content.version == 1
    else { throw OpenIDError("'\(path)' is corrupt, or has an unknown version") }
    return content.origin == origin ? content.jwks : nil
  }

  func write(_ jwks: Data) throws {
    let bytes: Data = try JSONEncoder().encode(Content(origin: origin, jwks: jwks))
    try StagedFile([UInt8](bytes), for: path, .ownerOnly).commit()
  }
}
