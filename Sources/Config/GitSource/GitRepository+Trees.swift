import CLibGit2
public import ConfigModel
import Synchronization

/// A path that differs between two trees.
public struct TreeChange: Hashable, Sendable {
  public enum Kind: String, Hashable, Sendable { case added, removed, modified }
  public var path: String
  public var kind: Kind
}

/// Limits of one tree. They count all its entries, also folders and files that are not published.
/// Reading a larger tree fails.
struct TreeLimits: Sendable {
  var entries = 1_000_000
  /// Total length of the paths of all entries, in bytes.
  var pathBytes = 512 << 20
}

/// A tree that was read lately, with the id of its root tree object.
struct RecentTree: Sendable {
  /// Largest number of trees that are kept. A reconciler reads a commit and the one before it.
  static let limit = 4

  var root: String
  var tree: SourceTree
}

extension GitRepository {
  /// An entry of one tree object.
  struct Entry: Hashable {
    enum Kind { case file, symlink, submodule, folder }
    var name: String
    var id: String
    var kind: Kind
  }

  private typealias TreeBudgets = (old: TreeBudget, new: TreeBudget)

  /// The entries and path bytes that may still be read from one tree.
  ///
  /// A tree may contain the same object many times, so that a few small objects make a tree of
  /// practically endless size.
  private struct TreeBudget {
    private let limits: TreeLimits
    private var entriesLeft: Int
    private var bytesLeft: Int

    init(_ limits: TreeLimits) {
      self.limits = limits
      (entriesLeft, bytesLeft) = (limits.entries, limits.pathBytes)
    }

    mutating func take(_ tree: TreeObject, under folder: String) throws(GitError) {
      entriesLeft -= tree.count
      bytesLeft -= tree.count * folder.utf8.count + tree.nameBytes
      guard entriesLeft >= 0, bytesLeft >= 0 else {
        throw .failed(
          operation: "read \(folder)",
          reason: "the tree exceeds the limit of \(limits.entries) entries or \(limits.pathBytes) "
            + "bytes of paths")
      }
    }
  }

  /// The entries at one path of two trees that differ there. A folder counts as no entry.
  private struct EntryChange {
    var path: String
    var old: Entry?
    var new: Entry?
  }

  /// Returns the files of a commit in `directory`; none if it lacks that. Their bytes are read on demand.
  ///
  /// - Complexity: O(entries of the folders that differ from the tree that was read last); O(*n*)
  ///   in files if there is none.
  public func tree(of commit: CommitID) throws(GitError) -> SourceTree {
    let (root, attributes) = try withRepository { repository throws(GitError) in
      (
        try directoryTree(of: commit, in: repository),
        try enclosingAttributes(of: commit, in: repository)
      )
    }
    guard let root else { return SourceTree([]) }
    var tree: SourceTree = try tree(withID: root)
    if !attributes.isEmpty {
      var files: [SourceTree.File] = []
      for (path, entry) in attributes { files.append(try file(entry, at: path)) }
      tree.enclosure = SourceTree.Enclosure(prefix: directory.prefix, attributes: files)
    }
    return tree
  }

  private func tree(withID root: String) throws(GitError) -> SourceTree {
    let recent = recentTrees.withLock { $0 }
    if let known = recent.last(where: { $0.root == root }) { return known.tree }
    let tree: SourceTree
    if let last = recent.last, let derived = try self.tree(root, from: last) {
      tree = derived
    } else {
      tree = try readTree(root)
    }
    recentTrees.withLock { recent in
      if recent.count >= RecentTree.limit { recent.removeFirst() }
      recent.append(RecentTree(root: root, tree: tree))
    }
    return tree
  }

  /// Returns the object ids of the commit's files that the repository lacks because it is a partial
  /// clone.
  ///
  /// - Throws: `GitError` if the tree object of a folder is missing.
  func missingFiles(of commit: CommitID) throws(GitError) -> Set<String> {
    try withRepository { repository throws(GitError) in
      var database: OpaquePointer?
      try check(git_repository_odb(&database, repository), "open the object database")
      defer { git_odb_free(database) }
      var missing: Set<String> = []
      var budget = TreeBudget(treeLimits)
      var entries: [Entry] = try enclosingAttributes(of: commit, in: repository).map(\.entry)
      if let root = try directoryTree(of: commit, in: repository) {
        try GitRepository.walk(root, under: "", depth: 0, in: repository, &budget) {
          entries.append($1)
        }
      }
      for entry in entries {
        var id = git_oid()
        git_oid_fromstr(&id, entry.id)
        // `NO_REFRESH`: libgit2 would otherwise search the disk for new packs at each missing
        // object.
        guard entry.kind != .submodule,
          git_odb_exists_ext(database, &id, GIT_ODB_LOOKUP_NO_REFRESH.rawValue) == 0
        else { continue }
        missing.insert(entry.id)
      }
      return missing
    }
  }

  private func readTree(_ root: String) throws(GitError) -> SourceTree {
    let found = try withRepository { repository throws(GitError) in
      var files: [(path: String, entry: Entry)] = []
      var budget = TreeBudget(treeLimits)
      try GitRepository.walk(root, under: "", depth: 0, in: repository, &budget) {
        files.append(($0, $1))
      }
      return files
    }
    var files: [SourceTree.File] = []
    files.reserveCapacity(found.count)
    for (path, entry) in found { files.append(try file(entry, at: path)) }
    return SourceTree(files)
  }

  /// Returns the tree with the id `root`, derived from the tree `last`; nil if a path that differs
  /// is not UTF-8.
  private func tree(_ root: String, from last: RecentTree) throws(GitError) -> SourceTree? {
    let changes = try entryChanges(from: last.root, to: root)
    // Decoding replaces invalid UTF-8 by U+FFFD, so different names may have become equal.
    guard !changes.contains(where: { $0.path.contains("\u{fffd}") }) else { return nil }
    var files: [(path: String, file: SourceTree.File?)] = []
    for change in changes {
      if let new = change.new {
        files.append((change.path, try file(new, at: change.path)))
      } else {
        files.append((change.path, nil))
      }
    }
    return last.tree.applying(files)
  }

  private func file(_ entry: Entry, at path: String) throws(GitError) -> SourceTree.File {
    let (objects, id) = (objects, entry.id)
    return SourceTree.File(
      path: path, kind: GitRepository.kind(entry.kind), objectID: id,
      byteCount: entry.kind == .submodule ? 0 : try objects.size(ofBlob: id)
    ) { try objects.blob(id) }
  }

  private static func kind(_ kind: Entry.Kind) -> SourceTree.Kind {
    switch kind {
    case .symlink: .symlink
    case .submodule: .submodule
    case .file, .folder: .file
    }
  }

  /// Returns the paths that differ between two commits; without `old`, all paths of `new`. Folders
  /// with equal object ids are not opened.
  ///
  /// - Complexity: O(entries of the folders that differ).
  public func changes(
    from old: CommitID?, to new: CommitID
  ) throws(GitError) -> [TreeChange] {
    let roots = try withRepository { repository throws(GitError) in
      let before: String? = if let old { try directoryTree(of: old, in: repository) } else { nil }
      return (before, try directoryTree(of: new, in: repository))
    }
    return try entryChanges(from: roots.0, to: roots.1).map { change in
      TreeChange(
        path: change.path,
        kind: change.old == nil ? .added : change.new == nil ? .removed : .modified)
    }
  }

  /// Returns the differences between two tree objects, sorted by the bytes of the path.
  private func entryChanges(
    from old: String?, to new: String?
  ) throws(GitError) -> [EntryChange] {
    let changes = try withRepository { repository throws(GitError) in
      var changes: [EntryChange] = []
      // A budget for each tree: two trees that can be read alone can also be compared.
      var budgets = (old: TreeBudget(treeLimits), new: TreeBudget(treeLimits))
      try GitRepository.compare(old, new, under: "", depth: 0, in: repository, &budgets, &changes)
      return changes
    }
    return changes.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
  }

  private static func compare(
    _ old: String?, _ new: String?, under folder: String, depth: Int,
    in repository: OpaquePointer, _ budgets: inout TreeBudgets, _ changes: inout [EntryChange]
  ) throws(GitError) {
    guard old != new else { return }
    try checkDepth(depth, folder)
    let first: TreeObject? = if let old { try TreeObject(old, in: repository) } else { nil }
    let second: TreeObject? = if let new { try TreeObject(new, in: repository) } else { nil }
    if let first { try budgets.old.take(first, under: folder) }
    if let second { try budgets.new.take(second, under: folder) }
    if let first, let edits = second?.edits(since: first) {
      for (previous, entry) in edits {
        try report(previous, entry, under: folder, depth: depth, in: repository, &budgets, &changes)
      }
      return
    }
    let before: [Entry] = try first?.entries() ?? []
    let after: [Entry] = try second?.entries() ?? []
    // `ConfigPath` compares bytes, while `String` takes canonically equivalent names for equal.
    var left = Dictionary(
      before.map { (ConfigPath(escaped: $0.name), $0) }, uniquingKeysWith: { first, _ in first })
    for entry in after {
      let previous = left.removeValue(forKey: ConfigPath(escaped: entry.name))
      if previous == entry { continue }
      try report(previous, entry, under: folder, depth: depth, in: repository, &budgets, &changes)
    }
    for entry in left.values {
      try report(entry, nil, under: folder, depth: depth, in: repository, &budgets, &changes)
    }
  }

  private static func report(
    _ old: Entry?, _ new: Entry?, under folder: String, depth: Int,
    in repository: OpaquePointer, _ budgets: inout TreeBudgets, _ changes: inout [EntryChange]
  ) throws(GitError) {
    guard let name = (new ?? old)?.name else { return }
    let path = folder + name
    let oldTree = old?.kind == .folder ? old?.id : nil
    let newTree = new?.kind == .folder ? new?.id : nil
    if oldTree != nil || newTree != nil {
      try compare(
        oldTree, newTree, under: path + "/", depth: depth + 1, in: repository, &budgets, &changes)
    }
    let oldFile = old.flatMap { $0.kind == .folder ? nil : $0 }
    let newFile = new.flatMap { $0.kind == .folder ? nil : $0 }
    guard oldFile != nil || newFile != nil else { return }
    changes.append(EntryChange(path: path, old: oldFile, new: newFile))
  }

  /// Deepest nesting of folders. Reading a deeper tree fails.
  private static let maximumDepth = 128

  private static func checkDepth(_ depth: Int, _ folder: String) throws(GitError) {
    guard depth < maximumDepth else {
      throw .failed(operation: "read \(folder)", reason: "its directories are nested too deeply")
    }
  }

  static func rootTree(
    of commit: CommitID, in repository: OpaquePointer
  ) throws(GitError) -> String {
    try withCommit(commit, in: repository) { hexadecimal(git_commit_tree_id($0)) }
  }

  private static func walk(
    _ tree: String, under folder: String, depth: Int, in repository: OpaquePointer,
    _ budget: inout TreeBudget, _ visit: (String, Entry) -> Void
  ) throws(GitError) {
    try checkDepth(depth, folder)
    let object = try TreeObject(tree, in: repository)
    try budget.take(object, under: folder)
    for entry in try object.entries() {
      let path = folder + entry.name
      if entry.kind == .folder {
        try walk(entry.id, under: path + "/", depth: depth + 1, in: repository, &budget, visit)
      } else {
        visit(path, entry)
      }
    }
  }
}
