import Foundation

/// The source of a Vault token. Files are read each time they are needed, so they can be replaced.
enum VaultLogin: Hashable, Sendable, CustomReflectable {
  enum RoleID: Hashable, Sendable {
    case value(String)
    case file(String)
  }

  case tokenFile(String)
  /// The token itself; empty if a Vault Agent or Proxy adds its own.
  case token(String)
  case kubernetes(mount: String, role: String, tokenFile: String)
  /// A role with `bind_secret_id=false` needs no secret ID.
  case appRole(mount: String, roleID: RoleID, secretIDFile: String?)

  static let serviceAccountTokenFile: String = "/var/run/secrets/kubernetes.io/serviceaccount/token"

  /// The causes of a failed login, by the phrase that Vault has for each.
  private static let causes: [(phrase: String, cause: String)] = [
    ("invalid role or secret ID", "the role ID or the secret ID is invalid, expired or used up"),
    ("invalid secret id", "the secret ID is invalid, expired or used up"),
    ("missing secret_id", "the role requires a secret ID"),
    ("invalid role", "the role doesn't exist"),
    ("service account name not authorized", "the role isn't bound to this service account"),
    ("namespace not authorized", "the role isn't bound to this Kubernetes namespace"),
    ("audience", "the service account token doesn't have the role's audience"),
    ("expired", "the service account token has expired"),
    ("CIDR", "the role doesn't allow this source address"),
    ("permission denied", "permission denied; check the mount, the namespace and the credentials"),
  ]

  var customMirror: Mirror { Mirror(self, children: []) }

  /// Reads the auth method from a client's settings; nil if they name none.
  init?(_ settings: [String: String], spell: (String) -> String) throws(KeyServiceError) {
    let methods: [String] = ["tokenFile", "kubernetesRole", "roleId", "roleIdFile"]
      .filter { settings[$0] != nil }
    guard methods.count <= 1 else {
      throw KeyServiceError("\(methods.map(spell).joined(separator: " and ")) can't be combined")
    }
    let dependents: [(name: String, needs: [String])] = [
      ("kubernetesTokenFile", ["kubernetesRole"]), ("secretIdFile", ["roleId", "roleIdFile"]),
      ("authMount", ["kubernetesRole", "roleId", "roleIdFile"]),
    ]
    for (name, needs) in dependents
    where settings[name] != nil && !needs.contains(where: methods.contains) {
      throw KeyServiceError("\(spell(name)) requires \(needs.map(spell).joined(separator: " or "))")
    }
    guard let method: String = methods.first, let value: String = settings[method] else {
      return nil
    }
    let mount: String? = settings["authMount"].map { String($0.trimmingPrefix("auth/")) }
    switch method {
    case "tokenFile": self = .tokenFile(value)
    case "kubernetesRole":
      self = .kubernetes(
        mount: mount ?? "kubernetes", role: value,
        tokenFile: settings["kubernetesTokenFile"] ?? VaultLogin.serviceAccountTokenFile)
    default:
      self = .appRole(
        mount: mount ?? "approle", roleID: method == "roleId" ? .value(value) : .file(value),
        secretIDFile: settings["secretIdFile"])
    }
  }

  /// Returns the token that the operator provides; nil if a login is needed to get one.
  func providedToken() throws(KeyServiceError) -> String? {
    switch self {
    case .tokenFile(let path): try PrivateFile.headerValue(in: path)
    case .token(let token): token.trimmingCharacters(in: .whitespacesAndNewlines)
    case .kubernetes, .appRole: nil
    }
  }

  /// Returns the path and the body of a login request.
  func request() throws(KeyServiceError) -> (path: String, fields: [String: String]) {
    switch self {
    case .tokenFile, .token: preconditionFailure("a provided token needs no login")
    case .kubernetes(let mount, let role, let tokenFile):
      return ("auth/\(mount)/login", ["role": role, "jwt": try PrivateFile.word(in: tokenFile)])
    case .appRole(let mount, let roleID, let secretIDFile):
      var fields: [String: String] = [:]
      switch roleID {
      case .value(let value): fields["role_id"] = value
      case .file(let path): fields["role_id"] = try PrivateFile.word(in: path)
      }
      if let secretIDFile { fields["secret_id"] = try PrivateFile.word(in: secretIDFile) }
      return ("auth/\(mount)/login", fields)
    }
  }

  /// Returns the cause of a failed login in words of our own; nil if it is unknown.
  static func cause(of response: ServiceResponse) -> String? {
    causes.first { response.mentions($0.phrase) }?.cause
  }
}
