import Checkout
import Foundation
import Identity

/// The key and certificate of a service, a person or a CI job, in a directory that can be handed over.
struct ClientCredential: Sendable {
  enum Kind: String, CaseIterable, Sendable {
    case service = "services"
    case user = "users"
  }

  /// The users of the cluster's own processes. A certificate with such a name would have their roles.
  static let reservedNames: Set<String> = ["admin", "backup", "ca", "reconciler", "relay"]

  let name: String
  /// The path within the bootstrap directory.
  let folder: String

  init(_ name: String, of kind: Kind) throws {
    guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,63}/) != nil else {
      throw OperationError(
        .unknown, "the name must have at most 64 letters, digits, '.', '-' and '_'")
    }
    guard !Self.reservedNames.contains(name) else {
      throw OperationError(.refused, "the cluster itself uses the name '\(name)': choose another")
    }
    self.name = name
    folder = "\(kind.rawValue)/\(name)"
  }

  /// The path of the files without `.pem` and `.key`.
  var base: String { "\(folder)/\(name)" }

  /// Refuses a name for which someone else has a key, since that key would get the new permissions.
  func checkUnused(in directory: BootstrapDirectory, of state: BootstrapState) throws {
    let user: String = state.user(named: name)
    let ledger: CertificateLedger = try directory.ledger(of: state, now: Date())
    let own: [UInt8]? = try ledger.entries().first { $0.file == base + ".pem" }?.certificate
      .publicKey
    let other: CertificateLedger.Entry? = try ledger.validEntries(at: Date()).last {
      $0.certificate.subject == user && $0.certificate.publicKey != own
    }
    guard let other else { return }
    throw OperationError(
      .refused,
      "\(user) already has another key, which would get these permissions too. Choose another "
        + "name, or first run 'configsync cert revoke --serial \(other.certificate.serial)', "
        + "'configsync bootstrap' and each host's script")
  }

  /// Keeps a usable certificate. A revoked or expired one is replaced, together with its key.
  func provide(in directory: BootstrapDirectory, of state: BootstrapState) throws {
    let now = Date()
    let ledger: CertificateLedger = try directory.ledger(of: state, now: now)
    try directory.write(directory.read("ca.pem"), to: folder + "/ca.pem")
    let isUsable: Bool = try ledger.validEntries(at: now).contains { $0.file == base + ".pem" }
    guard !isUsable || !directory.has(base + ".key") else { return }
    if try ledger.entries().contains(where: {
      $0.isRevoked && $0.certificate.expiry > now
        && $0.certificate.subject == state.user(named: name)
    }) {
      directory.terminal.warn(
        "this user's revoked key has the same permissions until every host has the revocation list")
    }
    let days: Int = min(state.certificateDays, try directory.daysLeft(of: state, now: now))
    try directory.remove(base + ".key")
    try directory.store(ledger.issue(.init(.user, name, days: days), now: now), as: base)
    directory.terminal.say("issued \(directory.path(base)).pem, valid for \(days) days")
  }
}
