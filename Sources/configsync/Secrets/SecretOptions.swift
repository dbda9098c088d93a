import ArgumentParser
import Checkout

/// Flag `--secret-key`.
struct SecretKeyOptions: ParsableArguments {
  @Option(
    help:
      "A file with configsync or age private keys. Repeatable. SOPS_AGE_KEY_FILE is also read.")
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

  @Option(
    help: "The name in configsync.yaml that values were sealed for, if it differs from --source.")
  var secretRepository = environment("SECRET_REPOSITORY", "")

  @Option(help: "The directory whose files the repository may publish with '!from file:'.")
  var secretFolder = environment("SECRET_FOLDER", "")

  @OptionGroup var vault: VaultOptions

  @Option(help: "How often a running reconciler refreshes '!from' secrets.")
  var secretRefresh = environment("SECRET_REFRESH", TimeSpan(SecretSettings().refresh))

  @Flag(help: "Write secrets as plaintext to a store that can't encrypt them, such as etcd.")
  var allowUnencryptedSecrets = false

  var isEmpty: Bool {
    keys.secretKey.isEmpty && [secretRepository, secretFolder].allSatisfy(\.isEmpty)
      && !vault.isEnabled
      && !allowUnencryptedSecrets && secretRefresh.duration == SecretSettings().refresh
  }

  func settings() throws -> SecretSettings {
    var settings = try keys.settings()
    settings.repository = secretRepository.isEmpty ? nil : secretRepository
    settings.folder = secretFolder.isEmpty ? nil : secretFolder
    settings.refresh = secretRefresh.duration
    settings.allowsUnencrypted = allowUnencryptedSecrets
    settings.vault = try vault.client()
    return settings
  }
}
