import ArgumentParser
import Daemon
import KeyServices

/// Flag `--secret-key`.
struct SecretKeyOptions: ParsableArguments {
  @Option(
    help:
      "A file with private keys of configsync or age. Repeatable. SOPS_AGE_KEY_FILE counts, too.")
  var secretKey: [String] = environment("SECRET_KEY", "").commaSeparated

  /// - Throws: an error if a file holds no key, so that a wrong name shows before a secret needs it.
  func settings() throws -> SecretSettings {
    var settings = SecretSettings()
    settings.givenKeys = try SecretSettings.keys(in: secretKey)
    return settings
  }
}

/// Flags with which a reconciler opens secrets.
struct SecretOptions: ParsableArguments {
  @OptionGroup var keys: SecretKeyOptions

  @Option(help: "The name in configsync.yaml for which values were sealed, if --source is another.")
  var secretRepository = environment("SECRET_REPOSITORY", "")

  @Option(help: "The folder whose files the repository may publish by '!from file:'.")
  var secretFolder = environment("SECRET_FOLDER", "")

  @Option(help: "The URL of Vault or OpenBao, for '!from vault:'.")
  var vaultAddress = environment("VAULT_ADDRESS", "")

  @Option(help: "A file with the token for --vault-address.")
  var vaultTokenFile = environment("VAULT_TOKEN_FILE", "")

  @Option(help: "A PEM file with the authorities of --vault-address. Default: those of the system.")
  var vaultCaFile = environment("VAULT_CA_FILE", "")

  @Option(help: "The time after which a daemon reads the secrets of '!from' again.")
  var secretRefresh = environment("SECRET_REFRESH", TimeSpan(SecretSettings().refresh))

  @Flag(help: "Write secrets in clear text to a store that can't encrypt them, such as etcd.")
  var allowUnencryptedSecrets = false

  var isEmpty: Bool {
    keys.secretKey.isEmpty && [secretRepository, secretFolder, vaultAddress].allSatisfy(\.isEmpty)
      && !allowUnencryptedSecrets && secretRefresh.duration == SecretSettings().refresh
  }

  func validate() throws {
    guard vaultAddress.isEmpty == vaultTokenFile.isEmpty else {
      throw ValidationError("--vault-address and --vault-token-file go together")
    }
  }

  func settings() throws -> SecretSettings {
    var settings = try keys.settings()
    settings.repository = secretRepository.isEmpty ? nil : secretRepository
    settings.folder = secretFolder.isEmpty ? nil : secretFolder
    settings.refresh = secretRefresh.duration
    settings.allowsUnencrypted = allowUnencryptedSecrets
    if !vaultAddress.isEmpty {
      settings.vault = Vault(
        address: vaultAddress, tokenFile: vaultTokenFile,
        authoritiesFile: vaultCaFile.isEmpty ? nil : vaultCaFile)
    }
    return settings
  }
}
