import Checkout
import Foundation
import HostSystem
import KeyServices

/// The directory that `bootstrap` writes, locked for as long as this object exists.
///
///     bootstrap.json                           the state
///     permissions.json                         a copy of the users, roles and lockouts
///     ca.key, admin.*, recovery.key, …         files that never leave this machine
///     ca.pem, ca.crl, common/*                 files for every host
///     hosts/HOST/*                             files for one host
///     relays/HOST/*                            files for a relay, whose host gets nothing of common/
///     services/NAME/*                          files for a service
///     users/NAME/*                             files for a person or a CI job
///     .issued/*                                a copy of every certificate
///     install/HOST.sh                          a script that installs the files for one host
///     restore/HOST.sh                          the same with a snapshot, until the restore is finished
package final class BootstrapDirectory: Sendable {
  static let stateName: String = "bootstrap.json"
  private static let lockName: String = ".lock"

  let root: String
  let terminal: BootstrapTerminal
  private let lock: Int32

  /// Opens an existing directory.
  ///
  /// - Throws: `OperationError` if it holds unrelated files, or another run uses it.
  init(_ root: String, terminal: BootstrapTerminal) throws {
    let entries: [String] = try FileManager.default.contentsOfDirectory(atPath: root)
    guard
      entries.contains(BootstrapDirectory.stateName)
        || entries.allSatisfy(BootstrapDirectory.precedesState)
    else {
      throw OperationError(
        .refused,
        "'\(root)' is not empty, and has no \(BootstrapDirectory.stateName): use a new --dir")
    }
    self.root = root
    self.terminal = terminal
    lock = open(root + "/" + BootstrapDirectory.lockName, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard lock >= 0 else { throw FileProblem(failedTo: "lock", root) }
    guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
      throw OperationError(.unknown, "another 'configsync bootstrap' is using '\(root)'")
    }
  }

  deinit { close(lock) }

  /// Opens a directory, which is created if it is missing, and hides it from other users and Git.
  static func create(_ root: String, terminal: BootstrapTerminal) throws -> BootstrapDirectory {
    try createPrivate(root)
    let directory = try BootstrapDirectory(root, terminal: terminal)
    guard chmod(root, 0o700) == 0 else { throw FileProblem(failedTo: "set the mode of", root) }
    try GitIgnore.ignoreAll(in: root)
    return directory
  }

  /// Opens a directory in which `bootstrap` has completed.
  static func completed(at root: String, terminal: BootstrapTerminal) throws -> (
    directory: BootstrapDirectory, state: BootstrapState
  ) {
    guard exists(at: root) else {
      throw OperationError(
        .unknown, "\(SecretPath.display(root)) has no cluster: run 'configsync bootstrap' first")
    }
    let directory = try BootstrapDirectory(root, terminal: terminal)
    let state: BootstrapState = try directory.loadState()
    guard state.phase != .generating else {
      throw OperationError(.refused, "'configsync bootstrap' did not complete: run it again first")
    }
    return (directory, state)
  }

  /// Returns true if an earlier run has saved its state in the directory.
  package static func exists(at root: String) -> Bool {
    FileStatus(resolving: root + "/" + stateName) != nil
  }

  func path(_ name: String) -> String { root + "/" + name }

  func has(_ name: String) -> Bool { FileStatus(path: path(name)) != nil }

  func read(_ name: String) throws -> String { try PrivateFile.read(path(name)) }

  /// Replaces a file atomically, unless it already has this content. Only its owner can read it.
  func write(_ text: String, to name: String) throws {
    try write(Array(text.utf8), to: name)
  }

  func write(_ bytes: [UInt8], to name: String) throws {
    guard FileManager.default.contents(atPath: path(name)).map(Array.init) != bytes else { return }
    try createParent(of: name)
    try StagedFile(bytes, for: path(name), .ownerOnly).commit()
  }

  func createParent(of name: String) throws {
    try BootstrapDirectory.createPrivate(
      URL(fileURLWithPath: path(name)).deletingLastPathComponent().path)
  }

  func remove(_ name: String) throws {
    guard unlink(path(name)) == 0 || errno == ENOENT else {
      throw FileProblem(failedTo: "remove", path(name))
    }
  }

  func loadState() throws -> BootstrapState {
    let file: String = path(BootstrapDirectory.stateName)
    guard let data: Data = FileManager.default.contents(atPath: file),
      var state: BootstrapState = try? JSONDecoder().decode(BootstrapState.self, from: data),
      (1...BootstrapState.currentVersion).contains(state.version),
      (try? BootstrapHost.list(
        state.hosts.map { "\($0.name)=\($0.address)" }.joined(separator: ",")))
        == state.hosts
    else {
      throw OperationError(
        .unknown, "'\(file)' is unreadable, corrupt, or from a later version. Nothing was changed")
    }
    state.version = BootstrapState.currentVersion
    return state
  }

  func save(_ state: BootstrapState) throws {
    let encoder: JSONEncoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    try write(Array(try encoder.encode(state)) + [0x0a], to: BootstrapDirectory.stateName)
  }

  /// Returns true for an entry that a run leaves if it is interrupted before it saves its state.
  private static func precedesState(_ entry: String) -> Bool {
    [".gitignore", lockName, "lost+found"].contains(entry) || entry.hasSuffix("." + stateName)
  }

  private static func createPrivate(_ directory: String) throws {
    guard FileStatus(resolving: directory)?.kind != .directory else { return }
    try createPrivate(URL(fileURLWithPath: directory).deletingLastPathComponent().path)
    guard mkdir(directory, 0o700) == 0, chmod(directory, 0o700) == 0 else {
      throw FileProblem(failedTo: "create", directory)
    }
  }
}
