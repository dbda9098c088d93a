import Foundation
import HostSystem
import KeyServices
import Reconciler
import RecordModel

/// A reader of the secrets that `!from` names.
struct ExternalSecrets {
  private typealias Answer = Result<VaultSecret, SecretFailure>

  private let folder: String?
  private var vault: VaultSecretReader?
  /// Vault's answers by path, so that all fields of a secret are of one version.
  private var answers: [String: Answer] = [:]
  /// The failure of a Vault that does not answer. It is not asked again, since each request would wait as long.
  private var outage: SecretFailure?

  init(folder: String?, vault: Vault?) {
    self.folder = folder
    self.vault = vault.map(VaultSecretReader.init)
  }

  mutating func read(_ reference: ExternalSecret) async throws -> OpenedSecret {
    switch reference {
    case .file(let path): return try read(file: path)
    case .vault(let path, let field):
      let secret: VaultSecret = try await answer(for: path).get()
      guard let text = secret.fields[field] else {
        throw SecretFailure(
          .inaccessible,
          "'\(path)' in Vault has no field '\(field)'")
      }
      // Only a secret with a version is read again, and KV version 1 has no numbers.
      return OpenedSecret(
        Plaintext(text.utf8), version: secret.version?.description ?? "unversioned")
    }
  }

  private mutating func answer(for path: String) async -> Answer {
    if let known = answers[path] ?? outage.map(Answer.failure) { return known }
    guard var reader: VaultSecretReader = vault else {
      return .failure(
        SecretFailure(.inaccessible, "'!from vault:' requires --vault-address or --vault-from-env"))
    }
    let answer = await Answer.of { try await reader.secret(at: path) }
    vault = reader
    answers[path] = answer
    if case .failure(let failure) = answer, failure.kind == .unavailable { outage = failure }
    return answer
  }

  /// Reads a file in the folder. Its version is the time of its last change: a digest would let a reader of the
  /// records guess the secret.
  private func read(file path: String) throws -> OpenedSecret {
    guard let folder else {
      throw SecretFailure(
        .inaccessible,
        "'!from file:' requires --secret-folder, the directory that the repository may read "
          + "secrets from")
    }
    // The message is the same for a file outside of the folder, so that an author learns nothing of it.
    guard let root = realPath(of: folder),
      let file = realPath(of: path.hasPrefix("/") ? path : "\(root)/\(path)"),
      file.utf8.starts(with: "\(root)/".utf8),
      let facts = try? FileManager.default.attributesOfItem(atPath: file),
      facts[.type] as? FileAttributeType == .typeRegular,
      let changed = facts[.modificationDate] as? Date
    else {
      // `SecretPath.display` would reveal whether a file outside of the folder exists.
      let isEntry: Bool = !path.contains("/") && FileStatus(path: "\(folder)/\(path)") != nil
      let name: String =
        isEntry || SecretPath.hasPathShape(path)
        ? "'\(path)'" : "with that name (not shown: it may be a secret)"
      let place: String =
        SecretPath.isSafeToShow(folder)
        ? "'\(folder)'" : "set by --secret-folder (not shown: it may be a secret)"
      throw SecretFailure(.inaccessible, "there is no file \(name) in the directory \(place)")
    }
    let value = Plaintext(entered: try PrivateFile.read(file))
    // A program that rewrites the file empties it first.
    guard !value.exposed.isEmpty else {
      throw SecretFailure(.inaccessible, "the file '\(path)' is empty")
    }
    return OpenedSecret(
      value, version: timestamp(secondsSince1970: Int64(changed.timeIntervalSince1970)))
  }
}
