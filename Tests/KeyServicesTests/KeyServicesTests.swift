import Foundation
import TestSupport
import Testing
import TextCoding

@testable import KeyServices

/// Tests without a service. `CLITests/Secrets` has those with moto and Vault.
struct KeyServicesTests {
  /// RFC 3394, section 4.6.
  @Test func aLocalKeyWrapsAsTheRFCSays() async throws {
    let folder = try TemporaryFolder()
    let file = folder.path + "/key"
    try PrivateFile.create(file, Array("\u{feff}\(Data(0..<32).base64EncodedString())\r\n".utf8))
    let key: [UInt8] = (0..<16).map { $0 * 0x11 } + (0..<16)
    let wrapped = try await MasterKey.local(file: file).wrap(key).bytes
    #expect(
      wrapped.hexadecimal
        == "28c9f404c4b810f4cbccb35cfb87f8263f5786e2d80ed326cbc7f0e71a99f43bfb988b9b7a02dd21")
    #expect(try await MasterKey.local(file: file).unwrap(wrapped).bytes == key)
    for bytes in tampered(wrapped) {
      await #expect(throws: KeyServiceError.self) {
        try await MasterKey.local(file: file).unwrap(bytes)
      }
    }
    #expect(throws: KeyServiceError.self) { try MasterKey.create(file: folder.path + "/key") }
  }

  /// The signature is that of botocore for the same request. moto does not verify signatures.
  @Test func aRequestIsSignedAsAWSSignsIt() throws {
    var request = try ServiceRequest(to: "KMS", at: "https://kms.eu-west-1.amazonaws.com")
    (request.headers, request.body) = (["x-amz-target": "TrentService.Decrypt"], Data("{}".utf8))
    try #require(AWSCredentials(id: "id", secret: "secret", sessionToken: "token"))
      .sign(
        &request, service: "kms", region: "eu-west-1",
        at: Date("2026-12-25T00:31:07Z", strategy: .iso8601))
    #expect(
      request.headers["authorization"]
        == "AWS4-HMAC-SHA256 Credential=id/20261225/eu-west-1/kms/aws4_request, "
        + "SignedHeaders=host;x-amz-date;x-amz-security-token;x-amz-target, "
        + "Signature=ac2ee778233b306935c60464ea28e9695a1f4ffec43386169472ef6159803ad0")
  }

  @Test func credentialsGoToNoOtherHostAndNeverInClearText() {
    #expect(throws: KeyServiceError.self) {
      try ServiceRequest(to: "Vault", at: "http://vault.example.com")
    }
    #expect(throws: KeyServiceError.self) {
      try AWSKMS(key: "arn:aws:kms:example.com/:1:key/a", environment: [:])
    }
    #expect("a?b=%2e ä".asURLComponent == "a%3Fb%3D%252e%20%C3%A4")
  }
}
