import Administration
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import StoreModel

/// The access that a user had before a lockout.
struct UserExposure: Sendable {
  /// The encrypted keys that the user's current roles can read, sorted.
  private let secrets: [String]
  /// False if the user may have more roles through the groups of a token.
  private let hasOnlyOwnRoles: Bool
  private let isRoot: Bool
  /// See `Lockout.doubt`. The ledger knows the name of a certificate.
  let doubt: String?
  /// The roles that an access.yaml gives the user.
  let bindings: [ManagedRoles.Conflict]

  /// - Parameters:
  ///   - isCertified: true if the user is a certificate's identity.
  ///   - isIssued: true if the ledger has such a certificate.
  init(of lockout: Lockout, isCertified: Bool, isIssued: Bool, in client: ConfigClient) async throws
  {
    let roles: [String] = try await client.roles(of: lockout.user) + lockout.takenRoles
    isRoot = roles.contains("root")
    doubt = isIssued ? nil : lockout.doubt
    hasOnlyOwnRoles = isCertified || !lockout.user.contains(":")
    var spans: [KeySpan] = isRoot ? [KeySpan(from: [], to: nil)] : []
    for role in roles where !isRoot {
      spans += try await client.permissions(of: role).filter { $0.kind != .write }.map {
        KeySpan(key: $0.key, rangeEnd: $0.end)
      }
    }
    let target = EtcdConfigTarget(client)
    secrets = try await target.unreservedItems(under: [])
      .filter { item in item.secrecy != .plain && spans.contains { $0.contains(item.key) } }
      .map { String(decoding: $0.key, as: UTF8.self) }
    bindings = try await ManagedRoles(of: target).conflicts(withDeleting: ExactText(lockout.user))
  }

  var summary: [String] {
    let heading: String =
      secrets.isEmpty
      ? "its current roles can read no secret" : "its current roles can read these secrets:"
    return [heading] + secrets.map { "  " + TerminalText.line($0) }
      + (hasOnlyOwnRoles
        ? [] : ["the secrets that it could read through its OIDC groups are unknown"])
  }

  var steps: [String] {
    (secrets.isEmpty ? [] : ["Rotate those secrets."])
      + (isRoot ? ["Review 'configsync auth user list', since this user had the role root."] : [])
      + [
        "If they know the console's password: configsync auth user password \(BootstrapState.consoleUser)"
      ]
  }
}
