import Foundation

/// A client of one key in AWS KMS.
package struct AWSKMS: Sendable {
  /// The key's id, alias or ARN.
  let key: String
  package let region: String
  private let environment: [String: String]

  /// - Parameters:
  ///   - region: nil for that of the ARN, or else of the environment.
  ///   - environment: the variables that name credentials and endpoints, as for the AWS command line.
  package init(key: String, region: String? = nil, environment: [String: String])
    throws(KeyServiceError)
  {
    let ofKey = key.hasPrefix("arn:") ? key.components(separatedBy: ":").dropFirst(3).first : nil
    // The region becomes a part of the host's name, and may come from a repository.
    guard
      let region = region ?? ofKey ?? environment["AWS_REGION"]
        ?? environment["AWS_DEFAULT_REGION"],
      region.wholeMatch(of: /[a-z]{2,4}(-[a-z]+)+-[0-9]+/) != nil
    else {
      throw KeyServiceError(
        "the region of the AWS KMS key '\(key)' is unknown: name the key by its ARN")
    }
    (self.key, self.region, self.environment) = (key, region, environment)
  }

  func encrypt(_ bytes: [UInt8], encryptionContext: [String: String]) async throws(KeyServiceError)
    -> [UInt8]
  {
    try await call("Encrypt", ("Plaintext", bytes), encryptionContext, for: \.ciphertext)
  }

  package func decrypt(_ bytes: [UInt8], encryptionContext: [String: String])
    async throws(KeyServiceError) -> [UInt8]
  {
    try await call("Decrypt", ("CiphertextBlob", bytes), encryptionContext, for: \.plaintext)
  }

  private struct Answer: Decodable {
    enum CodingKeys: String, CodingKey {
      case plaintext = "Plaintext"
      case ciphertext = "CiphertextBlob"
    }
    var plaintext: Data?
    var ciphertext: Data?
  }

  private func call(
    _ action: String, _ input: (name: String, bytes: [UInt8]),
    _ encryptionContext: [String: String],
    for output: (Answer) -> Data?
  ) async throws(KeyServiceError) -> [UInt8] {
    let credentials = try await AWSCredentials(environment, tokenService: endpoint(of: "sts"))
    var request = try ServiceRequest(to: "AWS KMS", at: endpoint(of: "kms"))
    request.headers = [
      "content-type": "application/x-amz-json-1.1", "x-amz-target": "TrentService.\(action)",
    ]
    try request.setBody([
      "KeyId": key, input.name: Data(input.bytes).base64EncodedString(),
      "EncryptionContext": encryptionContext,
    ])
    credentials.sign(&request, service: "kms", region: region, at: Date())
    let answer: Answer = try await request.answer { _, body in
      let name = String(decoding: body.prefix(1024), as: UTF8.self).firstMatch(
        of: /[A-Z][A-Za-z]+Exception/)
      return "\(name?.output ?? "an error") for '\(key)'"
    }
    guard let bytes = output(answer) else { throw KeyServiceError("AWS KMS gives an empty answer") }
    return [UInt8](bytes)
  }

  private func endpoint(of service: String) -> String {
    environment["AWS_ENDPOINT_URL_\(service.uppercased())"] ?? environment["AWS_ENDPOINT_URL"]
      ?? "https://\(service).\(region).amazonaws.com\(region.hasPrefix("cn-") ? ".cn" : "")"
  }
}
