import ConfigSyncClient
import Foundation
import HostSystem
import TestSupport
import Testing

@testable import Sidecar

/// A temporary directory with outputs, and a log of the reloads.
struct RenderFixture {
  private let folder: TemporaryFolder
  let root: FilePath
  var out: FilePath { root / "out" }

  init() throws {
    folder = try TemporaryFolder()
    root = FilePath(folder.path).resolved()
    try FileManager.default.createDirectory(
      atPath: "\(root)/out", withIntermediateDirectories: true)
  }

  var reloads: Int { text(root / "reloads")?.utf8.count ?? 0 }

  /// Returns a job whose command counts the reloads, and fails while the file `broken` exists.
  func job(_ outputs: RenderOutput..., check: String? = nil) -> RenderJob {
    var job: RenderJob = RenderJob(outputs: outputs)
    job.commands.check = check
    job.commands.reload = "printf x >>'\(root)/reloads'; test ! -e '\(root)/broken'"
    return job
  }

  /// Returns an output `out/NAME` with the value of the key `/p/NAME`.
  func file(_ name: String, access: FileAccess = FileAccess()) -> RenderOutput {
    var output: RenderOutput = RenderOutput(path: "\(out)/\(name)", prefixes: ["/p/" + name])
    output.access = access
    return output
  }

  /// Returns the output `out` with the keys below `/p/`.
  var directory: RenderOutput {
    RenderOutput(path: out.description, prefixes: ["/p/"], encoding: .directory)
  }

  /// Returns keys below `/p/`, each of which is also followed as a single key.
  func keys(_ values: KeyValuePairs<String, String>) -> ConfigKeys {
    var keys: ConfigKeys = ConfigKeys(
      prefix: "/p/", values: Dictionary(uniqueKeysWithValues: values.map { ($0, $1) }))
    keys.others = values.map { ConfigKeys(key: "/p/" + $0, Array($1.utf8)) }
    return keys
  }

  func install(
    _ job: RenderJob, _ values: KeyValuePairs<String, String>,
    with installer: OutputInstaller = OutputInstaller()
  ) async throws {
    try await installer.install(job.outputSet(for: keys(values)), hasSecrets: false)
  }

  func text(_ path: FilePath) -> String? {
    FileManager.default.contents(atPath: path.description).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  func shell(_ script: String) async throws {
    let command: ShellCommand = ShellCommand(
      text: "set -e; cd '\(root)'; \(script)", timeout: .seconds(600), variables: [:])
    #expect(try await command.run() == nil, "\(script)")
  }
}

extension ConfigKeys {
  init(key: String, _ bytes: [UInt8]) {
    self.init(prefix: key)
    own = Entry(bytes)
  }
}

/// Returns the description of the error that `body` throws; empty if it throws none.
func failure(of body: () async throws -> Void) async -> String {
  do { try await body() } catch { return "\(error)" }
  return ""
}
