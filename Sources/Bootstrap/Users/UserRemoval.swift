import Administration
import Checkout
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Identity

/// The lockout and the revocations for a person or a CI job that leaves.
package struct UserRemoval: Sendable {
  private let name: String
  private let addresses: [String]
  private let clone: String
  /// Returns the other contexts in the group of the cluster with some endpoints.
  package var otherContexts: @Sendable (_ endpoints: [String]) -> [String] = { _ in [] }

  /// - Parameters:
  ///   - name: the name of a certificate, or any user's full name.
  ///   - addresses: the person's email addresses in Git.
  package init(name: String, addresses: [String], clone: String) {
    self.name = name
    self.addresses = addresses
    self.clone = clone
  }

  /// Tries both the lockout and the revocation, even if one fails. It is safe to repeat.
  package func run(in root: String, terminal: BootstrapTerminal) async throws {
    var (directory, state) = try BootstrapDirectory.completed(at: root, terminal: terminal)
    let user: String = try await user(in: directory, of: state)
    let exposure: Result<UserExposure, any Error>
    do {
      exposure = .success(try await lockOut(user, in: directory, of: state))
    } catch {
      exposure = .failure(error)
      let saved = SavedPermissions(in: root, terminal: terminal)
      await saved.warnOfFailure { try saved.savePendingLockout(of: user) }
    }
    var steps: [String] = []
    if try revokeCertificates(of: user, in: directory, of: &state) {
      steps.append("Ship the revocation list: " + state.running("install", in: root))
    }
    if case .success(let found) = exposure {
      if found.doubt == nil { found.summary.forEach(terminal.say) }
      steps += found.steps
      steps += UserMentions(of: user, addresses: addresses, in: clone).steps(
        bindings: found.bindings)
    }
    Lockout.note(onOtherClusters: otherContexts(state.serviceEndpoints)).map(terminal.warn)
    if !steps.isEmpty {
      terminal.say("\nNext:" + steps.map { "\n  " + TerminalText.line($0) }.joined())
    }
    if let doubt: String = try? exposure.get().doubt { throw OperationError(.unknown, doubt) }
    guard case .failure(let error) = exposure else { return }
    let cause: String =
      if case LockoutRefusal.authenticationDisabled = error {
        "the cluster has no permissions, so run 'configsync bootstrap finish'"
      } else { "\(error)" }
    throw OperationError(
      .unknown, "the removal is incomplete: \(cause). Run this command again when that is resolved")
  }

  /// Returns the full name of the user, who must not be one of the cluster's own.
  private func user(in directory: BootstrapDirectory, of state: BootstrapState) async throws
    -> String
  {
    let short = String(name.trimmingPrefix(state.user(named: "")))
    guard !ClientCredential.reservedNames.contains(short),
      ![BootstrapState.consoleUser, "root", ""].contains(name)
    else {
      throw OperationError(.refused, "the cluster itself needs the user '\(short)'")
    }
    guard !directory.has("services/\(short)/\(short).pem") || name != short else {
      throw OperationError(
        .refused,
        "'\(name)' is a service. To remove it anyway, use its full name, \(state.user(named: name))"
      )
    }
    // An OIDC user who has roles only through a group is not in the store.
    guard name != short || !name.contains(":") else { return name }
    let certified: String = state.user(named: short)
    let saved = SavedPermissions(in: directory.root, terminal: directory.terminal)
    var known: [String] = try directory.ledger(of: state, now: Date()).entries()
      .map(\.certificate.subject)
    // A corrupt copy must not prevent a removal. The lockout reports it.
    known += (try? saved.load()?.users.keys.sorted()) ?? []
    do {
      known += try await directory.withAdministrator(of: state) { try await $0.users() }
    } catch  where known.contains(certified) || known.contains(name) {
      directory.terminal.warn("can't list the cluster's users: \(error)")
    }
    let matches: [String] = Set([certified, name]).intersection(known).sorted()
    // An unknown name is locked out too, and the lockout reports its doubt.
    guard matches.count > 1 else { return matches.first ?? certified }
    let shown: String = TerminalText.line(name)
    throw OperationError(
      .refused,
      "both '\(shown)' and \(certified) exist. Remove the second by that name, and lock out the first with "
        + "'configsync auth user lock'. Nothing was changed")
  }

  private func lockOut(_ user: String, in directory: BootstrapDirectory, of state: BootstrapState)
    async throws -> UserExposure
  {
    let saved = SavedPermissions(in: directory.root, terminal: directory.terminal)
    return try await directory.withAdministrator(of: state) { client in
      let lockout: Lockout = try await saved.recording(client) {
        try await client.lockOut(user, by: state.user(named: "admin"))
      }
      directory.terminal.say("locked out \(TerminalText.line(user))")
      lockout.warnings.forEach(directory.terminal.warn)
      try await saved.restoreIfLost(with: client)
      try await saved.save(from: client)
      directory.terminal.say("saved the permissions")
      let isIssued: Bool = try directory.ledger(of: state, now: Date()).entries()
        .contains { $0.certificate.subject == user }
      return try await UserExposure(
        of: lockout, isCertified: isCertified(user, in: state), isIssued: isIssued, in: client)
    }
  }

  private func isCertified(_ user: String, in state: BootstrapState) -> Bool {
    user.hasPrefix(state.user(named: ""))
  }

  /// Returns true if the user has certificates, whose revocation the hosts must get.
  private func revokeCertificates(
    of user: String, in directory: BootstrapDirectory, of state: inout BootstrapState
  ) throws -> Bool {
    let now = Date()
    let serials: [CertificateSerial] = try directory.ledger(of: state, now: now).entries()
      .map(\.certificate).filter { $0.subject == user }.map(\.serial)
    guard !serials.isEmpty else { return false }
    _ = try RevocationFile(at: directory.path(CertificateLedger.crlName)).update(
      adding: serials, by: directory.authority(named: state.name, now: now))
    directory.terminal.say(
      serials.count == 1 ? "revoked the certificate" : "revoked \(serials.count) certificates")
    do {
      try directory.publish(&state)
    } catch {
      directory.terminal.warn("\(error)\nRun 'configsync bootstrap' before you ship the list")
    }
    return true
  }
}
