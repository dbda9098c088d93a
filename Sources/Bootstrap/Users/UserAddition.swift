import Administration
import Checkout
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import GitSource

/// The credential, context and role binding of a person or a CI job that joins.
package struct UserAddition: Sendable {
  private let credential: ClientCredential
  private let role: String
  private let clone: String

  package init(name: String, role: String, clone: String) throws {
    credential = try ClientCredential(name, of: .user)
    self.role = role
    self.clone = clone
  }

  /// Issues the credential, and edits access.yaml. The user gets the role once that edit is live.
  package func run(in root: String, terminal: BootstrapTerminal) async throws {
    let (directory, state) = try BootstrapDirectory.running(at: root, terminal: terminal)
    let user: String = state.user(named: credential.name)
    let folder: SealingFolder = try openClone(of: state)
    let present: EditableFile = try accessFile(in: folder)
    let edited: EditableFile = try present.binding(user, to: role)
    try credential.checkUnused(in: directory, of: state)
    try await prepareCluster(for: user, in: directory, of: state)
    try credential.provide(in: directory, of: state)
    try directory.write(context(for: state), to: credential.folder + "/contexts.yaml")
    if edited.bytes == present.bytes {
      terminal.say("\(user) already has the role \(role) in \(edited.path)")
    } else {
      try folder.write(edited.bytes, to: edited.path)
      terminal.say("gave \(user) the role \(role) in \(edited.path)")
    }
    terminal.say(
      """

      Next:
        Commit \(edited.path). The role applies once that commit is live.
        Hand over \(directory.path(credential.folder)), which has a private key. Its owner then runs:
          configsync context import DIRECTORY --use
        A CI job can use it in place:
          export CONFIGSYNC_CONTEXTS_FILE=DIRECTORY/contexts.yaml
      """)
  }

  private func openClone(of state: BootstrapState) throws -> SealingFolder {
    let source: SourceDirectory = state.path.flatMap { SourceDirectory($0) } ?? .root
    guard let repository = try? GitRepository(clone, directory: source) else {
      throw OperationError(
        .unknown, "run this command in a clone of the repository, or name one with --clone")
    }
    let folder = try SealingFolder(repository)
    let expected: String = state.secretRepository ?? state.source
    guard folder.settings.name == expected else {
      throw OperationError(
        .refused,
        "this clone is named '\(folder.settings.name)' in configsync.yaml, but the cluster follows '\(expected)'"
      )
    }
    return folder
  }

  /// - Throws: `OperationError` unless the file defines the role.
  private func accessFile(in folder: SealingFolder) throws -> EditableFile {
    let name: String = Settings.accessFileName
    let bytes: [UInt8] = try folder.tree.file(at: name)?.bytes() ?? []
    let file = try EditableFile(name, bytes: bytes, settings: folder.settings)
    let roles: [String] = Set(
      file.leaves.filter { $0.path.first == "roles" }.compactMap { $0.path.dropFirst().first }
    ).sorted()
    guard roles.contains(role) else {
      throw OperationError(
        .refused,
        "\(name) has no role '\(TerminalText.line(role))': "
          + (Spelling.nearest(to: role, among: roles).map { "did you mean '\($0)'?" }
            ?? "define it under 'roles' first"
            + (roles.isEmpty ? "" : ", or choose one of \(shortList(of: roles))")))
    }
    return file
  }

  /// Lets the reconciler apply access.yaml, and warns of what the name has had before.
  private func prepareCluster(
    for user: String, in directory: BootstrapDirectory, of previous: BootstrapState
  ) async throws {
    var state: BootstrapState = previous
    state.reconcilerIsRoot = true
    let terminal: BootstrapTerminal = directory.terminal
    try await directory.withAdministrator(of: state) { [state] client in
      if !previous.reconcilerIsRoot {
        try await SavedPermissions(in: directory.root, terminal: terminal).recording(client) {
          _ = try await state.roles.apply(with: client)
        }
        try directory.save(state)
        terminal.say("gave the reconciler the role root, which \(Settings.accessFileName) requires")
      }
      guard try await client.users().contains(user) else { return }
      for held in try await client.roles(of: user) where held != role {
        terminal.warn(
          AccessNames.lockedUser(ofRole: held) == nil
            ? TerminalText.line("this user also has the role \(held)")
            : "this user is locked out. Once every host has the revocation list, run: configsync auth user unlock \(user)"
        )
      }
    }
  }

  /// The paths are relative, so that the directory can be moved.
  private func context(for state: BootstrapState) -> String {
    """
    apiVersion: configsync/v1
    current: "\(state.name)"
    contexts:
      "\(state.name)":
        endpoints: [\(state.serviceEndpoints.map { "\"\($0)\"" }.joined(separator: ", "))]
        caFile: ca.pem
        certFile: \(credential.name).pem
        keyFile: \(credential.name).key

    """ + (state.contextGroup.map { "    group: \"\($0)\"\n" } ?? "")
  }
}
