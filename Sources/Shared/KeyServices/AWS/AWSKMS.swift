import Foundation

/// A client of one key in AWS KMS.
package struct AWSKMS: Sendable {
  private struct Output: Decodable {
    enum CodingKeys: String, CodingKey {
      case plaintext = "Plaintext"
      case ciphertext = "CiphertextBlob"
      case arn = "KeyId"
    }
    var plaintext: Data?
    var ciphertext: Data?
    var arn: String?
  }

  /// The key's id, alias or ARN.
  let key: String
  package let region: String
  private let settings: AWSSettings

  var isAlias: Bool { key.hasPrefix("alias/") || key.contains(":alias/") }

  /// - Parameters:
  ///   - region: nil for that of the ARN, or else of the environment or the profile.
  ///   - profile: nil for that of the environment.
  ///   - environment: the variables that name credentials and endpoints, as for the AWS command line.
  package init(
    key: String, region: String? = nil, profile: String? = nil, environment: [String: String]
  ) throws(KeyServiceError) {
    let settings: AWSSettings = AWSSettings(environment: environment, profile: profile)
    let ofKey: String? =
      key.hasPrefix("arn:") ? key.components(separatedBy: ":").dropFirst(3).first : nil
    guard let region: String = region ?? ofKey ?? settings.defaultRegion,
      AWSSettings.isRegion(region)
    else {
      throw KeyServiceError(
        "the region of the AWS KMS key '\(key)' is unknown: name the key by its ARN")
    }
    self.key = key
    self.region = region
    self.settings = settings
  }

  /// Decrypts with exactly this key.
  package func decrypt(_ bytes: [UInt8], encryptionContext: [String: String])
    async throws(KeyServiceError) -> [UInt8]
  {
    try await decrypt(bytes, encryptionContext: encryptionContext, keyID: key).bytes
  }

  func wrap(_ bytes: [UInt8], encryptionContext: [String: String]) async throws(KeyServiceError)
    -> KeyMaterial
  {
    try await call(
      "Encrypt", fields: ["KeyId": key, "Plaintext": Data(bytes).base64EncodedString()],
      encryptionContext: encryptionContext, output: \.ciphertext)
  }

  /// Decrypts with this key or, for an alias, with the key that the alias pointed to before.
  func unwrap(_ bytes: [UInt8], encryptionContext: [String: String]) async throws(KeyServiceError)
    -> KeyMaterial
  {
    // The alias comes first, since a policy with `kms:RequestAlias` allows nothing else.
    let named: KeyServiceError
    do {
      return try await decrypt(bytes, encryptionContext: encryptionContext, keyID: key)
    } catch {
      guard isAlias, !error.isTransient else { throw error }
      named = error
    }
    do {
      return try await decrypt(bytes, encryptionContext: encryptionContext, keyID: nil)
    } catch {
      guard !error.isTransient else { throw error }
      var failure: KeyServiceError =
        named.isRetiredVersion
        ? KeyServiceError(
          "\(error): the alias has moved, and its previous key must stay usable until the cluster "
            + "has rewrapped the data key")
        : named
      // KMS may report a disabled previous key before it compares that key with the alias.
      failure.isRetiredVersion = true
      throw failure
    }
  }

  /// - Parameter keyID: nil to let KMS take the key from the ciphertext.
  private func decrypt(_ bytes: [UInt8], encryptionContext: [String: String], keyID: String?)
    async throws(KeyServiceError) -> KeyMaterial
  {
    var fields: [String: String] = ["CiphertextBlob": Data(bytes).base64EncodedString()]
    fields["KeyId"] = keyID
    return try await call(
      "Decrypt", fields: fields, encryptionContext: encryptionContext, output: \.plaintext)
  }

  private func call(
    _ action: String, fields: [String: String], encryptionContext: [String: String],
    output: (Output) -> Data?
  ) async throws(KeyServiceError) -> KeyMaterial {
    let configuration: AWSConfiguration = AWSConfiguration(settings)
    var request: ServiceRequest = try configuration.endpoint(of: .kms, in: region).request()
    request.headers = [
      "content-type": "application/x-amz-json-1.1", "x-amz-target": "TrentService.\(action)",
    ]
    var body: [String: Any] = fields
    body["EncryptionContext"] = encryptionContext
    try request.setBody(body)
    let session: AWSSession = AWSSession.shared(
      AWSSession.Identity(
        source: try configuration.credentialSource(),
        tokenService: configuration.endpoint(of: .sts, in: region)))
    let response: ServiceResponse = try await session.send(request, service: .kms, region: region)
    guard response.status == 200 else {
      let code: String = response.awsErrorCode ?? "an error"
      var error: KeyServiceError = response.failure("\(code) for '\(key)'")
      error.isRetiredVersion = isAlias && code == "IncorrectKeyException"
      throw error
    }
    let content: Output = try response.decoded(as: Output.self)
    guard let bytes: Data = output(content) else { throw response.failure("the response is empty") }
    // The replicas of a multi-Region key have different ARNs, and the same id.
    return KeyMaterial(
      bytes: [UInt8](bytes), version: content.arn?.split(separator: "/").last.map(String.init))
  }
}

extension ServiceResponse {
  /// The code of an error in AWS's JSON or XML; nil if the body has none.
  var awsErrorCode: String? {
    errorText.firstMatch(of: /<Code>([A-Za-z]{1,64})<\/Code>/).map { String($0.output.1) }
      ?? errorText.firstMatch(of: /[A-Z][A-Za-z]{1,64}Exception/).map { String($0.output) }
  }
}
