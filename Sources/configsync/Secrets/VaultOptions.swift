import ArgumentParser
import Foundation
import KeyServices

/// Flags for `!from vault:`.
///
/// Vault's own environment variables are defaults, but don't enable it: a token that is set for
/// another purpose must not let a repository publish everything that the token can read.
struct VaultOptions: ParsableArguments {
  @Option(help: "The URL of Vault or OpenBao, for '!from vault:'.")
  var vaultAddress: String = environment("VAULT_ADDRESS", "")

  @Flag(
    help:
      "Enable '!from vault:' using VAULT_ADDR, VAULT_TOKEN and Vault's other environment variables."
  )
  var vaultFromEnv: Bool = false

  @Option(help: "The Vault namespace. Default: VAULT_NAMESPACE.")
  var vaultNamespace: String = environment("VAULT_NAMESPACE", "")

  @Option(help: "A PEM file with Vault's CAs. Default: VAULT_CACERT, or the system's CAs.")
  var vaultCaFile: String = environment("VAULT_CA_FILE", "")

  @Option(help: "A file with the Vault token.")
  var vaultTokenFile: String = environment("VAULT_TOKEN_FILE", "")

  @Option(help: "Log in to Vault with this role of the Kubernetes auth method.")
  var vaultKubernetesRole: String = environment("VAULT_KUBERNETES_ROLE", "")

  @Option(help: "A file with the service account token. Default: the pod's.")
  var vaultKubernetesTokenFile: String = environment("VAULT_KUBERNETES_TOKEN_FILE", "")

  @Option(help: "Log in to Vault with this AppRole role ID.")
  var vaultRoleId: String = environment("VAULT_ROLE_ID", "")

  @Option(help: "A file with the AppRole role ID.")
  var vaultRoleIdFile: String = environment("VAULT_ROLE_ID_FILE", "")

  @Option(help: "A file with the AppRole secret ID.")
  var vaultSecretIdFile: String = environment("VAULT_SECRET_ID_FILE", "")

  @Option(help: "The path of the auth method. Default: kubernetes or approle.")
  var vaultAuthMount: String = environment("VAULT_AUTH_MOUNT", "")

  /// The flags that are set, by their names in a config file.
  private var settings: [String: String] {
    [
      "address": vaultAddress, "namespace": vaultNamespace, "caFile": vaultCaFile,
      "tokenFile": vaultTokenFile, "kubernetesRole": vaultKubernetesRole,
      "kubernetesTokenFile": vaultKubernetesTokenFile, "roleId": vaultRoleId,
      "roleIdFile": vaultRoleIdFile, "secretIdFile": vaultSecretIdFile, "authMount": vaultAuthMount,
    ].filter { !$0.value.isEmpty }
  }

  var isEnabled: Bool {
    vaultFromEnv || settings.keys.contains { $0 != "caFile" && $0 != "namespace" }
  }

  func validate() throws {
    do {
      _ = try client()
    } catch {
      throw ValidationError(error.description)
    }
  }

  /// Returns nil unless a flag enables Vault.
  func client() throws(KeyServiceError) -> Vault? {
    guard isEnabled else { return nil }
    return try Vault(settings, environment: ProcessInfo.processInfo.environment) { name in
      "--vault-" + name.map { $0.isUppercase ? "-\($0.lowercased())" : "\($0)" }.joined()
    }
  }
}
