package import ConfigModel

/// The edits of one commit, traced into a later commit. They show a commit's share in a change even if it doesn't compile.
package final class TracedEdit {
  /// The most trees that are compiled for one commit. Beyond that, it has a share in every change of a file that it has edited.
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

  /// The files in which the commit differs from all its parents, sorted.
  private lazy var editedFiles: [String] = tree.changes(since: parents.first ?? SourceTree([]))
    .map(\.path).filter { path in parents.allSatisfy { !Self.isSame(path, in: $0, as: tree) } }
  /// The edited files that differ between `original` and `latest`.
  private lazy var changedFiles: [String] = editedFiles.filter {
    !Self.isSame($0, in: original, as: latest)
  }
  /// True if a file that the commit has written is gone, so that its content may be elsewhere now.
  private(set) lazy var mayHaveMoved: Bool = editedFiles.contains {
    tree.file(at: $0) != nil && latest.file(at: $0) == nil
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
    let others: [String] = changedFiles.filter { $0 != path }
    guard !others.isEmpty else { return false }
    if trials[others] == nil, trials.count < Self.trialLimit || others == changedFiles {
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
  /// Returns true if a key certainly has a value, or is certainly missing if that is nil.
  package func has(_ item: KeySpace.Item?, at key: ConfigPath) -> Bool {
    !hides(key) && (keySpace ?? partialKeys ?? .empty)[key].hasValue(of: item)
  }
}
