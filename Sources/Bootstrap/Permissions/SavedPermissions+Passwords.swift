import Checkout
import ConfigModel
package import ConfigSyncClient
import Foundation
import HostSystem
import KeyServices

/// The passwords of a restored or rebuilt cluster. The directory has only the console's, and knows which others were replaced.
extension SavedPermissions {
  var consolePasswordFile: String { root + "/" + BootstrapDirectory.passwordName }

  /// Runs a request that sets a password, so that neither a restore nor a rebuild brings back an earlier one.
  package func recording(
    password: String, of user: String, with client: ConfigClient, request: () async throws -> Void
  ) async throws {
    // Otherwise, saving would overwrite the copy with the older permissions.
    var isCurrent: Bool = false
    await warnOfFailure {
      try await restoreIfLost(with: client)
      isCurrent = true
    }
    try await request()
    await warnOfFailure {
      if user == BootstrapState.consoleUser { try writeConsolePassword(password) }
      if isCurrent { try await save(from: client, newPasswordOf: user) }
    }
  }

  /// Records whether the console's password in the directory still works. Someone else may have replaced it.
  func noteConsolePassword(isValid: Bool, with client: ConfigClient) async throws {
    guard var copy: PermissionCopy = try load(), copy.isConsolePasswordOutdated ?? false == isValid
    else { return }
    copy.isConsolePasswordOutdated = isValid ? nil : true
    try write(copy)
    if !isValid { try await save(from: client, newPasswordOf: BootstrapState.consoleUser) }
  }

  /// Returns the password for a user who has lost theirs. It is never one that was replaced.
  func password(for user: String) throws -> String {
    guard user == BootstrapState.consoleUser else {
      terminal.warn(
        "the password of \(oneLine(user)) is lost: set one with 'configsync auth user password'")
      return UUID().uuidString
    }
    if try load()?.isConsolePasswordOutdated == true {
      try writeConsolePassword(BootstrapDirectory.randomText(length: 28))
      terminal.warn("the console has a new password, which is in \(consolePasswordFile)")
    }
    return try consolePassword()
  }

  func consolePassword() throws -> String {
    let password: String = try PrivateFile.read(consolePasswordFile).trimmingCharacters(
      in: .newlines)
    guard !password.isEmpty else {
      throw OperationError(.refused, "'\(consolePasswordFile)' is empty")
    }
    return password
  }

  private func writeConsolePassword(_ password: String) throws {
    try StagedFile(Array((password + "\n").utf8), for: consolePasswordFile, .ownerOnly).commit()
    guard var copy: PermissionCopy = try load() else { return }
    copy.isConsolePasswordOutdated = nil
    try write(copy)
  }
}
