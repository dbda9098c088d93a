import Foundation

extension Vault {
  /// The names of a client's settings in a config file.
  package static let settingNames: [String] = [
    "address", "authMount", "caFile", "kubernetesRole", "kubernetesTokenFile", "namespace",
    "roleId", "roleIdFile", "secretIdFile", "tokenFile",
  ]

  private static let tlsVariables: [String] = [
    "VAULT_CACERT_BYTES", "VAULT_CAPATH", "VAULT_SKIP_VERIFY",
    "VAULT_TLS_SERVER_NAME",
  ]

  /// Creates a client from its settings, with the environment variables of Vault's CLI as defaults.
  ///
  /// If `VAULT_ADDR` names another server than the setting `address`, all of these variables are
  /// ignored, so that a token never goes to a server that it wasn't meant for.
  ///
  /// - Parameter spell: returns the name of a setting as the user writes it, for errors.
  package init(
    _ settings: [String: String], environment: [String: String],
    spell: (String) -> String = { "'\($0)'" }
  ) throws(KeyServiceError) {
    var variables: [String: String] = environment.filter { !$0.value.isEmpty }
    let servers: [String] = ["VAULT_AGENT_ADDR", "VAULT_ADDR"].compactMap { variables[$0] }
    guard let address: String = settings["address"] ?? servers.first else {
      throw KeyServiceError("Vault's address is missing: set \(spell("address")) or VAULT_ADDR")
    }
    let isOtherServer: Bool =
      !servers.isEmpty && !servers.contains { Vault.isSame($0, as: address) }
    if isOtherServer { variables = [:] }
    let isAgent: Bool = variables["VAULT_AGENT_ADDR"].map { Vault.isSame($0, as: address) } == true
    guard
      let login: VaultLogin = try VaultLogin(settings, spell: spell)
        ?? (variables["VAULT_TOKEN"] ?? (isAgent ? "" : nil)).map(VaultLogin.token)
    else {
      throw KeyServiceError(
        "Vault's credentials are missing: set \(spell("tokenFile")), \(spell("kubernetesRole")), "
          + "\(spell("roleId")) or VAULT_TOKEN"
          + (isOtherServer ? " (which is ignored while VAULT_ADDR names another server)" : ""))
    }
    self.init(
      address: address, namespace: settings["namespace"] ?? variables["VAULT_NAMESPACE"],
      authoritiesFile: settings["caFile"] ?? variables["VAULT_CACERT"], login: login)
    clientCertificate = variables["VAULT_CLIENT_CERT"].map {
      ServiceRequest.ClientCertificate(
        certificateFile: $0, keyFile: variables["VAULT_CLIENT_KEY"] ?? $0)
    }
    retries = variables["VAULT_MAX_RETRIES"].flatMap { Int($0) } ?? retries
    unsupportedVariables = Vault.tlsVariables.filter { variables[$0] != nil }
  }

  private static func isSame(_ address: String, as other: String) -> Bool {
    address.split(separator: "/") == other.split(separator: "/")
  }
}
