import CLibGit2
import ConfigModel
import Glibc

/// A directory of a commit, as libgit2 has read it. It must not outlive its repository's handle.
final class TreeObject {
  typealias Entry = GitRepository.Entry

  let count: Int
  private let id: String
  private let handle: OpaquePointer?

  init(_ id: String, in repository: OpaquePointer) throws(GitError) {
    var oid = git_oid()
    var handle: OpaquePointer?
    git_oid_fromstr(&oid, id)
    try GitObjects.checkSize(of: &oid, atMost: GitObjects.treeLimit, in: repository)
    try check(git_tree_lookup(&handle, repository, &oid), "read the tree \(id)")
    (self.id, self.handle, count) = (id, handle, git_tree_entrycount(handle))
  }

  deinit { git_tree_free(handle) }

  var nameBytes: Int { (0..<count).reduce(0) { $0 + strlen(git_tree_entry_name(self[$1])) } }

  func entries() throws(GitError) -> [Entry] {
    let entries: [Entry] = (0..<count).map(entry)
    try Self.checkNames(entries, of: id)
    return entries
  }

  /// Returns the entries that differ; nil unless both directories have the same names.
  ///
  /// Most commits only edit files, and a directory may have thousands, so the others aren't decoded.
  func edits(since old: TreeObject) -> [(old: Entry, new: Entry)]? {
    guard count == old.count else { return nil }
    var edits: [(old: Entry, new: Entry)] = []
    for index in 0..<count {
      let (before, after) = (old[index], self[index])
      guard strcmp(git_tree_entry_name(before), git_tree_entry_name(after)) == 0 else { return nil }
      let isSame: Bool =
        git_oid_equal(git_tree_entry_id(before), git_tree_entry_id(after)) != 0
        && Self.kind(of: before) == Self.kind(of: after)
      if !isSame { edits.append((old.entry(at: index), entry(at: index))) }
    }
    return edits
  }

  /// Returns the ID of a file; nil if the directory has none of that name.
  func file(named name: String) -> String? {
    guard let entry = git_tree_entry_byname(handle, name), Self.kind(of: entry) == .file else {
      return nil
    }
    return GitRepository.hexadecimal(git_tree_entry_id(entry))
  }

  /// Returns the subdirectories that are new or changed, each with the ID of its earlier version.
  func changedDirectories(since old: TreeObject?) -> [(new: Entry, old: String?)] {
    (0..<count).compactMap { index in
      guard Self.kind(of: self[index]) == .folder else { return nil }
      let before: OpaquePointer? = old.flatMap {
        git_tree_entry_byname($0.handle, git_tree_entry_name(self[index]))
      }
      guard let before, Self.kind(of: before) == .folder else { return (entry(at: index), nil) }
      guard git_oid_equal(git_tree_entry_id(before), git_tree_entry_id(self[index])) == 0 else {
        return nil
      }
      return (entry(at: index), GitRepository.hexadecimal(git_tree_entry_id(before)))
    }
  }

  private subscript(_ index: Int) -> OpaquePointer? { git_tree_entry_byindex(handle, index) }

  private func entry(at index: Int) -> Entry {
    Entry(
      name: String(cString: git_tree_entry_name(self[index])),
      id: GitRepository.hexadecimal(git_tree_entry_id(self[index])),
      kind: Self.kind(of: self[index]))
  }

  private static func kind(of entry: OpaquePointer?) -> Entry.Kind {
    switch git_tree_entry_filemode(entry) {
    case GIT_FILEMODE_LINK: .symlink
    case GIT_FILEMODE_COMMIT: .submodule
    case GIT_FILEMODE_TREE: .folder
    default: .file
    }
  }

  /// Refuses a folder with two equal names, or with a name that is a path. Git never writes such a
  /// folder, and its meaning is ambiguous.
  private static func checkNames(_ entries: [Entry], of tree: String) throws(GitError) {
    for entry in entries
    where entry.name.utf8.contains(UInt8(ascii: "/")) || ["", ".", ".."].contains(entry.name) {
      throw .failed(
        operation: "read the tree \(tree)", reason: "it contains the invalid name '\(entry.name)'")
    }
    var seen: Set<ConfigPath> = []
    for entry in entries where !seen.insert(ConfigPath(escaped: entry.name)).inserted {
      // Names that are not UTF-8 may be equal only after decoding, and differ in Git.
      guard entry.name.contains("\u{fffd}") else {
        throw .failed(
          operation: "read the tree \(tree)", reason: "it contains '\(entry.name)' twice")
      }
    }
  }
}
