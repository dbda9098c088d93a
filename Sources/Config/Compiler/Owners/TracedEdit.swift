package import ConfigModel

/// The edits of one commit, traced into a later commit. They show a commit's share in a change while errors hide its values.
package final class TracedEdit {
  /// The most trees that are compiled for one commit. Beyond that, it has a share in every change.
  private static let trialLimit: Int = 20

  private struct Versions {
    let parents: [FileLines]
    let own: FileLines
    let original: FileLines
    let latest: FileLines
  }

  private let tree: SourceTree
  private let parents: [SourceTree]
  private let original: SourceTree
  private let latest: SourceTree
  private let cache: CompileCache
  private var versions: [String: Versions] = [:]
  private var trials: [[String]: Compilation] = [:]

  /// The files that differ between `original` and `latest`, and in which some of this commit's edits remain. Sorted.
  private lazy var editedFiles: [String] = tree.changes(since: parents.first ?? SourceTree([]))
    .map(\.path).filter { path in
      !Self.isSame(path, in: original, as: latest)
        && parents.allSatisfy { !Self.isSame(path, in: $0, as: tree) }
        && (Self.isSame(path, in: tree, as: latest) || remains(in: path, at: nil))
    }

  /// - Parameters:
  ///   - original: the files before all commits in question.
  ///   - latest: the files after them.
  package init(
    of tree: SourceTree, after parents: [SourceTree], between original: SourceTree,
    and latest: SourceTree, cache: CompileCache
  ) {
    self.tree = tree
    self.parents = parents
    self.original = original
    self.latest = latest
    self.cache = cache
  }

  /// Returns true if the commit wrote a line of the latest file, or any part of the file if the line is nil.
  package func remains(in path: String, at line: Int?) -> Bool {
    let file: Versions =
      versions[path]
      ?? Versions(
        parents: parents.map { FileLines(of: $0.file(at: path)) },
        own: FileLines(of: tree.file(at: path)), original: FileLines(of: original.file(at: path)),
        latest: FileLines(of: latest.file(at: path)))
    versions[path] = file
    // Any line of a program may contribute to a value.
    let line: Int? = JsonnetStage.isJsonnet(path) ? nil : line
    return file.parents.allSatisfy {
      file.latest.keepsEdit(from: $0, to: file.own, at: line, since: file.original)
    }
  }

  /// Returns true if a change depends on another file that the commit has edited, such as a layer or an import.
  ///
  /// - Parameter hasChange: returns true if the change is there with the original versions of those files.
  package func matters(besides path: String, hasChange: (Compilation) -> Bool) -> Bool {
    let others: [String] = editedFiles.filter { $0 != path }
    guard !others.isEmpty else { return false }
    if trials[others] == nil, trials.count < Self.trialLimit {
      trials[others] = compileValues(
        latest.applying(others.map { ($0, original.file(at: $0)) }), cache: cache)
    }
    return trials[others].map(hasChange) != true
  }

  private static func isSame(_ path: String, in tree: SourceTree, as other: SourceTree) -> Bool {
    TreeChange.isSame(tree.file(at: path), other.file(at: path))
  }
}

extension Compilation {
  /// Returns whether a key has a value, or is missing if that is nil. The result is nil if errors hide the key.
  package func has(_ item: KeySpace.Item?, at key: ConfigPath) -> Bool? {
    hides(key) ? nil : (keySpace ?? partialKeys ?? .empty)[key].hasValue(of: item)
  }
}
