import Foundation
import HostSystem

/// The commands around a change of outputs.
package struct RenderCommands: Sendable, Equatable {
  /// The treatment of outputs that are already right when `render` starts.
  package enum InitialReload: String, Sendable, CaseIterable {
    case always
    case ifChanged = "if-changed"
  }

  /// A shell command that must accept the staged outputs.
  package var check: String?
  /// A shell command that makes a service read the outputs.
  package var reload: String?
  /// Time after which either command is killed.
  package var timeout: Duration = .seconds(30)
  package var initialReload: InitialReload = .ifChanged

  package init() {}
}

/// The outputs of one revision, which change together.
struct OutputSet: Sendable {
  struct Output: Sendable {
    /// The end of the environment variable with this output's path.
    var name: String
    /// The path as the user wrote it.
    var path: String
    var target: any OutputTarget
    var secrets: SecretFiles = SecretFiles()

    /// True if the target is current, and a symbolic link in `path` still leads to it.
    var isCurrent: Bool { FilePath(path).resolved() == target.path && target.isCurrent }
  }

  var outputs: [Output]
  var commands: RenderCommands
  var revision: Int64

  var targets: [any OutputTarget] { outputs.map(\.target) }

  var isCurrent: Bool { outputs.allSatisfy(\.isCurrent) }

  var fingerprint: [FileStatus?] {
    outputs.flatMap { [FileStatus(resolving: $0.path)] + $0.target.fingerprint }
  }

  /// True if a reload has failed or was cut off, in this process or an earlier one.
  var isReloadPending: Bool {
    commands.reload != nil && targets.contains { $0.reloadMarker.status != nil }
  }

  /// Returns a command that finds the outputs at `paths`.
  func command(_ text: String, paths: [String]) -> ShellCommand {
    var variables: [String: String] = ["CONFIGSYNC_REVISION": String(revision)]
    variables["CONFIGSYNC_FILE"] = paths.first
    for (output, path) in zip(outputs, paths) { variables["CONFIGSYNC_FILE_" + output.name] = path }
    return ShellCommand(text: text, timeout: commands.timeout, variables: variables)
  }

  /// Replaces outputs in quick succession. If one can't be replaced, the earlier ones are restored.
  func commit(_ changes: [(target: any OutputTarget, staged: any StagedOutput)]) throws {
    let markers: [FilePath] = changes.map(\.target.reloadMarker)
    let directories: [FilePath] = Set(markers.map(\.parent)).sorted()
    let added: [FilePath] = commands.reload == nil ? [] : markers.filter { $0.status == nil }
    var committed: [any StagedOutput] = []
    do {
      for marker in added { try OutputSet.create(marker: marker) }
      for change in changes.dropLast() { change.staged.keepPrevious() }
      for change in changes {
        try change.staged.commit()
        committed.append(change.staged)
      }
    } catch {
      for staged in committed.reversed() { staged.rollBack() }
      if committed.isEmpty { for marker in added { unlink(marker.description) } }
      throw error
    }
    for directory in directories { try StagedFile.sync(directory: directory.description) }
  }

  func clearPendingReload() {
    for target in targets { unlink(target.reloadMarker.description) }
  }

  private static func create(marker: FilePath) throws {
    let descriptor: Int32 = open(marker.description, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw FileProblem(failedTo: "create", marker.description) }
    close(descriptor)
    try StagedFile.sync(directory: marker.parent.description)
  }
}
