import Checkout
import Foundation
import GitSource
import HostSystem
import KeyServices
import RecordModel
import Sealing

extension BootstrapDirectory {
  static let sealingKeyName: String = "common/sealing.key"
  static let recoveryKeyName: String = "recovery.key"
  static let passwordName: String = "console-password"
  static let webhookSecretName: String = "common/webhook-secret"
  private static let masterKeyName: String = "common/master.key"

  /// Checks that no key that the cluster may depend on is missing or corrupt.
  func checkKeys(of state: BootstrapState) throws {
    guard state.phase != .generating else { return }
    for name in ["ca.pem", "ca.key", "ca.crl", Self.masterKeyName, Self.sealingKeyName]
    where !has(name) {
      throw OperationError(
        .refused,
        "'\(path(name))' is missing, and a new one would not work with the cluster. Restore it "
          + "from your backup of the directory. Nothing was changed")
    }
    do {
      _ = try SecretSettings.keys(in: [path(Self.sealingKeyName)])
    } catch {
      throw OperationError(
        .refused, "\(error). Restore it from your backup of the directory. Nothing was changed")
    }
  }

  /// Creates the master key, the passwords and the relays' cache keys if they are missing.
  func createSecrets(of state: BootstrapState) throws {
    try createParent(of: Self.masterKeyName)
    if !has(Self.masterKeyName) { try MasterKey.create(file: path(Self.masterKeyName)) }
    _ = try MasterKey.local(file: path(Self.masterKeyName)).name()
    for name in [Self.passwordName] + (state.webhook == nil ? [] : [Self.webhookSecretName])
    where !has(name) {
      try write(Self.randomText(length: 28) + "\n", to: name)
    }
    for name in (state.relays ?? []).map({ "relays/\($0.address)/relay-cache.key" })
    where !has(name) {
      try write((0..<32).map { _ in UInt8.random(in: .min ... .max) }, to: name)
    }
  }

  /// Returns a string with five random bits for each character.
  static func randomText(length: Int) -> String {
    let alphabet: [Character] = Array("abcdefghijkmnpqrstuvwxyz23456789")
    return String((0..<length).map { _ in alphabet[Int.random(in: alphabet.indices)] })
  }

  /// Gives the reconciler a private key for the clone's secrets, and the clone the public keys.
  ///
  /// - Parameters:
  ///   - keyFile: the public key file, which is created if it is missing. No other one is read or written.
  ///   - given: the keys of `--secret-key`, which are added to the existing ones.
  func connectSealingKeys(
    to clone: SealingFolder, keyFile: String, adding given: [PrivateSealingKey]
  ) throws {
    let file: String = path(Self.sealingKeyName)
    var keys: [PrivateSealingKey] = try SecretSettings.keys(
      in: has(Self.sealingKeyName) ? [file] : [])
    for key in given where !keys.contains(where: { $0.publicKey == key.publicKey }) {
      let present: String = keys.isEmpty ? "" : try read(Self.sealingKeyName) + "\n"
      try write(Array(present.utf8) + key.text.exposed + [0x0a], to: Self.sealingKeyName)
      keys.append(key)
    }
    if clone.hasKeyFile(keyFile) {
      guard try clone.publicKeys(in: keyFile).contains(where: keys.map(\.publicKey).contains) else {
        throw OperationError(
          .refused,
          "the repository already has keys in \(keyFile): pass one of their private "
            + "keys with --secret-key")
      }
    } else if keys.isEmpty {
      try createParent(of: Self.sealingKeyName)
      let generation = KeyGeneration(
        keyFile: keyFile, privateKeyFile: file, recoveryKeyFile: path(Self.recoveryKeyName))
      // Git already ignores the whole directory.
      return try generation.run(in: clone, ignore: { _ in }, report: terminal.say)
    } else {
      keys += try SecretSettings.keys(
        in: has(Self.recoveryKeyName) ? [path(Self.recoveryKeyName)] : [])
      try clone.write(keys.flatMap { "\($0.publicKey)\n".utf8 }, to: keyFile)
      terminal.say("wrote \(keyFile): commit it")
    }
    if !clone.usesKeyFile(keyFile) {
      terminal.warn(
        "no secret is sealed to \(keyFile) until a rule under 'files' in configsync.yaml has 'sealTo: \(keyFile)'"
      )
    }
  }
}
