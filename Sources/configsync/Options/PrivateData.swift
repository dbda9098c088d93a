import Foundation
import HostSystem

/// Keeps the data and keys that commands write out of Git. A failure is only a warning, since it
/// must not keep a member from starting.
enum PrivateData {
  /// The entries of a member's data directory.
  static let memberEntries: [String] = [
    "LOCK", "audit.jsonl*", "auto-tls", "before-format-*", "console", "directories",
    "directories.new", "first-sync", "forced", "forced.new", "former-cluster", "identity",
    "identity.new",
    "identity.pending*", "log", "mirrors", "refused", "refused.new", "retention", "retention.new",
    "state",
  ]
  /// The entries of the data directory of `dev`.
  static let devEntries: [String] = ["cluster-token", "console", "master.key", "member[1-5]"]

  /// Returns a function that ignores a data directory once it exists: as a whole if it is missing
  /// now, and otherwise only its `entries`.
  static func ignoring(
    directory: String, entries: [String],
    warn: @escaping @Sendable (String) -> Void = PrivateData.warn
  ) -> @Sendable () -> Void {
    let isNew: Bool = FileStatus(resolving: directory) == nil
    return {
      guard FileStatus(resolving: directory) != nil else { return }
      do {
        try isNew ? GitIgnore.ignoreAll(in: directory) : GitIgnore.ignore(entries, in: directory)
      } catch {
        warn("Git may not ignore '\(directory)': \(error)")
      }
    }
  }

  static func ignore(file: String) {
    do {
      try GitIgnore.ignore(file: file)
    } catch {
      warn("Git may not ignore \(SecretPath.display(file)): \(error)")
    }
  }

  @Sendable static func warn(_ message: String) {
    printError("configsync: warning: \(printableLine(message))")
  }
}
