import ConfigModel
import Synchronization

/// The latest versions of configsync.yaml that the process has read. Every commit is judged by its settings and its
/// parent's, and a long table of owners takes longer to read than a commit takes to compile.
enum SettingsCache {
  typealias Result = (settings: Settings, diagnostics: [Diagnostic])

  /// The most versions that are kept. The one that was used least recently is dropped.
  static let versionLimit: Int = 16

  /// The latest is last.
  private static let versions: Mutex<[(objectID: String, result: Result)]> = Mutex([])

  static func result(for file: SourceTree.File, read: () -> Result) -> Result {
    guard let objectID: String = file.objectID else { return read() }
    let known: Result? = versions.withLock { versions in
      guard let index: Int = versions.lastIndex(where: { $0.objectID == objectID }) else {
        return nil
      }
      versions.append(versions.remove(at: index))
      return versions.last?.result
    }
    if let known { return known }
    let result: Result = read()
    // The next attempt may succeed.
    guard !result.diagnostics.isUnread else { return result }
    versions.withLock { $0 = $0.suffix(versionLimit - 1) + [(objectID, result)] }
    return result
  }
}
