import ConfigSyncClient
import Foundation
import KeyServices
package import Reconciler
package import RecordModel
import Sealing
import StoreModel

/// An opener for the secrets of one commit or command. It asks each file and service once.
package struct SecretOpener {
  private let settings: SecretSettings
  private let heldKeys: () async throws -> [String]
  private var own: Result<[PrivateSealingKey], SecretFailure>?
  private var held: Result<[PrivateSealingKey], SecretFailure>?
  private var files: [SOPSFile: Result<[Plaintext], SecretFailure>] = [:]
  /// The regions in which KMS does not answer. It is not asked again, since each request would wait as long.
  private var outages: [String: KeyServiceError] = [:]
  private var external: ExternalSecrets

  /// - Parameter heldKeys: returns the private keys that the cluster holds. It is called only if no key file fits.
  package init(_ settings: SecretSettings, heldKeys: @escaping () async throws -> [String] = { [] })
  {
    (self.settings, self.heldKeys) = (settings, heldKeys)
    external = ExternalSecrets(folder: settings.folder, vault: settings.vault)
  }

  mutating func open(_ secrets: [Secret]) async -> [Result<OpenedSecret, SecretFailure>] {
    var results: [Result<OpenedSecret, SecretFailure>] = []
    for secret in secrets { results.append(await .of { try await open(secret) }) }
    return results
  }

  package mutating func open(_ secret: Secret) async throws -> OpenedSecret {
    switch secret {
    case .sealed(let value):
      var keys = try await ownKeys()
      var lacksKey: Bool {
        Set(keys.map(\.publicKey.id)).isDisjoint(with: value.recipients.map(\.keyID))
      }
      if lacksKey { keys = try await clusterKeys() }
      if lacksKey { try checkEnvironmentKeys() }
      return OpenedSecret(try value.open(with: keys))
    case .sops(let file, let leaf): return OpenedSecret(try await values(of: file)[leaf])
    case .external(let reference): return try await external.read(reference)
    }
  }

  private mutating func values(of file: SOPSFile) async throws -> [Plaintext] {
    if let known = files[file] { return try known.get() }
    let values = await Result.of { try await file.open(dataKey: dataKey(of: file)) }
    files[file] = values
    return try values.get()
  }

  private mutating func dataKey(of file: SOPSFile) async throws -> Plaintext {
    if let key = file.dataKey(with: try await ownKeys()) { return key }
    var failure: SecretFailure?
    var recipients: [String] = []
    for key in file.keys {
      switch key {
      case .age(let recipient, _): recipients.append(SecretOpener.abbreviated(recipient))
      case .awsKMS(let arn, let ciphertext, let pairs):
        do {
          let service = try AWSKMS(key: arn, environment: settings.environment)
          return try await decrypt(ciphertext, pairs, by: service)
        } catch {
          failure = SecretFailure(error)
        }
      }
    }
    if !recipients.isEmpty, let key = file.dataKey(with: try await clusterKeys()) { return key }
    if failure == nil { try checkEnvironmentKeys() }
    throw failure
      ?? SecretFailure(
        .inaccessible,
        "decrypting the file requires the identity for "
          + "\(recipients.joined(separator: " or ")): provide it with --secret-key, "
          + "SOPS_AGE_KEY_FILE or SOPS_AGE_KEY. If you already have, the file is corrupt")
  }

  /// Throws if `SOPS_AGE_KEY` is invalid, which is the likely cause when no key fits.
  private func checkEnvironmentKeys() throws { _ = try settings.keysInEnvironment() }

  /// Returns a recipient for a message. A post-quantum one has almost 2,000 characters.
  private static func abbreviated(_ recipient: String) -> String {
    recipient.count > 80 ? recipient.prefix(40) + "…" : recipient
  }

  private mutating func decrypt(_ bytes: [UInt8], _ pairs: [String: String], by service: AWSKMS)
    async throws -> Plaintext
  {
    if let outage = outages[service.region] { throw outage }
    do {
      return Plaintext(try await service.decrypt(bytes, encryptionContext: pairs))
    } catch {
      if error.isTransient { outages[service.region] = error }
      throw error
    }
  }

  private mutating func ownKeys() async throws(SecretFailure) -> [PrivateSealingKey] {
    if own == nil { own = await .of(settings.privateKeys) }
    return try own?.get() ?? []
  }

  private mutating func clusterKeys() async throws(SecretFailure) -> [PrivateSealingKey] {
    if held == nil {
      held = await .of { [heldKeys] in
        do {
          return try await heldKeys().compactMap { PrivateSealingKey($0) }
        } catch let error as ClientError
          where [.permissionDenied, .noMasterKey].contains(error.cause)
        {
          // A user who may only read makes plans without these keys.
          return []
        }
      }
    }
    return try held?.get() ?? []
  }
}

extension Result where Failure == SecretFailure {
  static func of(_ body: () async throws -> Success) async -> Result {
    do { return .success(try await body()) } catch { return .failure(SecretFailure(error)) }
  }
}

extension SecretFailure {
  init(_ error: any Error) {
    switch error {
    case let failure as SecretFailure: self = failure
    case let error as KeyServiceError:
      self.init(error.isTransient ? .unavailable : .inaccessible, error.description)
    default: self.init(.unavailable, "\(error)")
    }
  }
}
