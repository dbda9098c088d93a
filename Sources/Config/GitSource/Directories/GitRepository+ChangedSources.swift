package import ConfigModel

extension GitRepository {
  /// The most changed directories that are searched for sources. Beyond them, the answer is unknown.
  private static let searchedDirectories: Int = 10_000

  /// Returns the directories with a configsync.yaml that a commit changes, sorted. The root is an empty string.
  ///
  /// - Parameter base: the commit to compare with; nil for the first parent.
  /// - Returns: nil if the commit is empty, or changes too many directories.
  /// - Complexity: O(*n*) in the entries of the changed directories.
  package func sourceDirectories(changedBy commit: CommitID, since base: CommitID?) throws(GitError)
    -> [String]?
  {
    try settingsFiles(inDirectoriesChangedBy: commit, since: base)?
      .filter { $0.directory == directory.path ?? "" || declaresSource($0.file) }.map(\.directory)
      .sorted()
  }

  /// A workflow or a manifest may have the same name. A file that a partial clone lacks counts as a source's.
  private func declaresSource(_ file: String) -> Bool {
    guard let bytes: [UInt8] = try? objects.blob(file) else { return true }
    // Without its zeros, ASCII text in UTF-16 is UTF-8.
    return String(decoding: bytes.filter { $0 != 0 }, as: UTF8.self)
      .contains(/apiVersion["']?\s*:\s*["']?configsync\//)
  }

  private func settingsFiles(inDirectoriesChangedBy commit: CommitID, since base: CommitID?)
    throws(GitError) -> [(
      directory: String, file: String
    )]?
  {
    let isCut: Bool = try shallowCommits().contains(commit)
    return try withRepository { pointer throws(GitError) -> [(directory: String, file: String)]? in
      var before: String?
      if !isCut, let parent: CommitID = try GitRepository.parents(of: commit, in: pointer).first {
        before = try GitRepository.rootTree(of: base ?? parent, in: pointer)
      }
      let root: String = try GitRepository.rootTree(of: commit, in: pointer)
      // An empty commit belongs to every source.
      guard root != before else { return nil }
      var pending: [(path: String, new: String, old: String?)] = [("", root, before)]
      var found: [(directory: String, file: String)] = []
      for _ in 0..<Self.searchedDirectories {
        guard let next = pending.popLast() else { return found }
        let tree = try TreeObject(next.new, in: pointer)
        var old: TreeObject?
        if let id: String = next.old { old = try TreeObject(id, in: pointer) }
        if let file: String = tree.file(named: "configsync.yaml") {
          found.append((next.path, file))
        }
        let prefix: String = next.path.isEmpty ? "" : next.path + "/"
        pending += tree.changedDirectories(since: old).map {
          (prefix + $0.new.name, $0.new.id, $0.old)
        }
      }
      return nil
    }
  }
}
