import ConfigSyncClient
import Foundation
import HostSystem

/// The files of an output that depend on a secret, and the means to keep them from other users and from Git.
struct SecretFiles: Sendable {
  /// The length from which a secret's text in a file is no coincidence.
  private static let distinctiveBytes: Int = 6

  private(set) var paths: Set<FilePath> = []
  private var secrets: [[UInt8]] = []

  init() {}

  /// A template may leave out the secrets of its prefix, so the output is rendered again with other ones.
  init(of output: RenderOutput, rendered target: any OutputTarget, from keys: ConfigKeys) throws {
    secrets = try output.selection(from: keys).all.flatMap { layer in
      (Array(layer.entries.values) + [layer.own].compactMap(\.self)).filter(\.isSecret).map(\.bytes)
    }
    guard !secrets.isEmpty else { return }
    // If other secrets can't be rendered, the output depends on them.
    let others: [FilePath: [UInt8]] = (try? output.target(for: keys.alteringSecrets).files) ?? [:]
    paths = Set(target.files.filter { others[$0.key] != $0.value }.keys)
  }

  /// Returns the files that everyone can read, and that are about to get their first secret, sorted.
  ///
  /// - Parameter earlier: the files that had one in the last version of this process; nil at its start.
  func exposed(in target: any OutputTarget, after earlier: Set<FilePath>?) -> [FilePath] {
    guard target.access.mode == nil, !paths.isEmpty else { return [] }
    let contents: [FilePath: [UInt8]] = target.files
    return paths.sorted().filter { path in
      guard Self.isPublic(path) else { return false }
      if let earlier { return !earlier.contains(path) }
      let present = [UInt8](FileManager.default.contents(atPath: path.description) ?? Data())
      return present != contents[path]
        && !secrets.contains { $0.count >= Self.distinctiveBytes && present.contains($0) }
    }
  }

  static func isPublic(_ path: FilePath) -> Bool {
    path.status.map { $0.kind == .file && $0.mode & 0o004 != 0 } ?? false
  }

  static func hideFromOthers(_ path: FilePath) throws(FileProblem) {
    guard chmod(path.description, mode_t((path.status?.mode ?? 0) & 0o770)) == 0 else {
      throw FileProblem(failedTo: "keep other users from reading the secret in", "\(path)")
    }
  }
}

extension ConfigKeys {
  fileprivate var alteringSecrets: ConfigKeys {
    var keys: ConfigKeys = self
    for (name, entry) in entries where entry.isSecret { keys.entries[name]?.bytes = entry.altered }
    if let own, own.isSecret { keys.own?.bytes = own.altered }
    keys.others = others.map(\.alteringSecrets)
    return keys
  }
}

extension ConfigKeys.Entry {
  /// Another value, which is still a number if this is one.
  fileprivate var altered: [UInt8] { "1".utf8 + bytes + "1".utf8 }
}
