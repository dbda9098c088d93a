import Foundation
import Synchronization

@testable import KeyServices

/// Vault's transit engine and AWS KMS without a network. A ciphertext names its key and version.
final class FakeKeyService: Sendable {
  struct State {
    /// The key behind each Vault path (`PORT/MOUNT/NAME`) and each KMS alias.
    var keys: [String: String] = ["1/transit/k": "one", "alias/k": "one"]
    var latestVersion: Int = 1
    var minimumVersion: Int = 1
    var disabledKeys: Set<String> = []
    /// The ports of Vault servers and the AWS regions that are unavailable.
    var outages: Set<String> = []
  }

  let state: Mutex<State> = Mutex(State())

  static func vault(_ mount: String = "transit", port: Int = 1) throws -> MasterKey {
    let environment: [String: String] = [
      "VAULT_ADDR": "http://127.0.0.1:\(port)", "VAULT_TOKEN": "a",
    ]
    return .vault(try Vault([:], environment: environment), mount: mount, key: "k")
  }

  static func kms(_ key: String, region: String = "eu-west-1") throws -> MasterKey {
    let environment: [String: String] = [
      "AWS_ENDPOINT_URL": "http://127.0.0.1:1", "AWS_ACCESS_KEY_ID": "a",
      "AWS_SECRET_ACCESS_KEY": "b",
    ]
    return .awsKMS(try AWSKMS(key: key, region: region, environment: environment))
  }

  static func run(_ body: (FakeKeyService) async throws -> Void) async throws {
    let service: FakeKeyService = FakeKeyService()
    let runtime: KeyServiceRuntime = KeyServiceRuntime(
      uptime: { .zero }, date: { .distantPast }, sleep: { _ in },
      transport: { request in
        let json: Any? = try? JSONSerialization.jsonObject(with: request.body ?? Data())
        let fields: [String: String] = (json as? [String: Any] ?? [:])
          .compactMapValues { $0 as? String }
        let (status, body): (Int, String) = service.state.withLock { state in
          request.service == "Vault" ? state.transit(request, fields) : state.kms(request, fields)
        }
        return .success(
          ServiceResponse(origin: request.service, status: status, body: Data(body.utf8)))
      })
    try await KeyServiceRuntime.$current.withValue(runtime) { try await body(service) }
  }
}

extension FakeKeyService.State {
  fileprivate func transit(_ request: ServiceRequest, _ fields: [String: String]) -> (Int, String) {
    let port: String = "\(request.url.port ?? 0)"
    let path: [Substring] = request.url.path().split(separator: "/")
    guard !outages.contains(port) else { return (503, "") }
    guard let key: String = keys["\(port)/\(path[1])/\(path[3])"] else { return (404, "") }
    guard let parts: [Substring] = fields["ciphertext"]?.split(separator: ":") else {
      let ciphertext: String = "vault:v\(latestVersion):\(key):\(fields["plaintext"] ?? "")"
      return (200, #"{"data":{"ciphertext":"\#(ciphertext)"}}"#)
    }
    guard Int(parts[1].dropFirst()) ?? 0 >= minimumVersion else { return (400, "(too old)") }
    guard parts[2] == key else { return (400, "message authentication failed") }
    return (200, #"{"data":{"plaintext":"\#(parts[3])"}}"#)
  }

  fileprivate func kms(_ request: ServiceRequest, _ fields: [String: String]) -> (Int, String) {
    let region: Substring = (request.headers["authorization"] ?? "").split(separator: "/")[2]
    guard !outages.contains(String(region)) else { return (503, "") }
    let named: String? = fields["KeyId"].map {
      keys[$0] ?? $0.components(separatedBy: "/").last ?? ""
    }
    guard let blob: Data = fields["CiphertextBlob"].flatMap({ Data(base64Encoded: $0) }) else {
      let blob: String = Data("\(named ?? ""):\(fields["Plaintext"] ?? "")".utf8)
        .base64EncodedString()
      return (200, #"{"KeyId":"\#(region):key/\#(named ?? "")","CiphertextBlob":"\#(blob)"}"#)
    }
    let parts: [String] = String(decoding: blob, as: UTF8.self).components(separatedBy: ":")
    guard named == nil || named == parts[0] else { return (400, "IncorrectKeyException") }
    guard !disabledKeys.contains(parts[0]) else { return (400, "DisabledException") }
    return (200, #"{"KeyId":"\#(region):key/\#(parts[0])","Plaintext":"\#(parts[1])"}"#)
  }
}
