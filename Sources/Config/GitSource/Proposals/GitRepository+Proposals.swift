import CLibGit2
package import ConfigModel

extension GitRepository {
  /// A change of the files of a commit.
  package enum Step: Sendable {
    /// A root tree that `writeTree` has written.
    case tree(String)
    /// Without a tree, libgit2 merges the files.
    case merge(CommitID, giving: String? = nil)
  }

  /// The address of all such commits. It is nobody's, so that none passes for an owner's.
  package static let consoleAddress: String = "console@configsync.invalid"

  /// Writes a commit that no branch has.
  ///
  /// - Throws: `GitError` if a merge meets other changes of the same lines.
  package func commit(
    _ step: Step, onto parent: CommitID, by author: String, email: String? = nil, message: String
  )
    throws(GitError) -> CommitID
  {
    try withRepository { repository throws(GitError) in
      try GitRepository.withCommit(parent, in: repository) { first throws(GitError) in
        func write(_ tree: git_oid, _ parents: [OpaquePointer?]) throws(GitError) -> CommitID {
          try GitRepository.commit(
            tree, parents, by: author, email: email ?? GitRepository.consoleAddress, message,
            in: repository)
        }
        switch step {
        case .merge(let other, let given):
          return try GitRepository.withCommit(other, in: repository) { second throws(GitError) in
            var tree = git_oid()
            if let given {
              git_oid_fromstr(&tree, given)
            } else {
              tree = try GitRepository.merged(first, second, in: repository)
            }
            return try write(tree, [first, second])
          }
        case .tree(let id):
          var tree = git_oid()
          git_oid_fromstr(&tree, id)
          return try write(tree, [first])
        }
      }
    }
  }

  /// Returns the root tree of a merge as Git would make it; nil if it has conflicts.
  package func mergedTree(of first: CommitID, and second: CommitID) throws(GitError) -> String? {
    let arguments: [String] = [
      "merge-tree", "--write-tree", "--no-messages", first.text, second.text,
    ]
    // Before Git 2.38, libgit2 has to do, although it detects other renames.
    if let outcome = try? GitRepository.runGit(place + arguments, to: "merge"),
      let tree = CommitID(String(decoding: outcome.output.prefix(40), as: UTF8.self))
    {
      return outcome.code == 0 ? tree.text : nil
    }
    do {
      return try facts(of: commit(.merge(second), onto: first, by: "configsync", message: "Merge"))
        .tree
    } catch {
      guard case .failed("merge", let reason) = error, reason.hasPrefix("both branches change")
      else { throw error }
      return nil
    }
  }

  /// Writes a merge commit by someone who owns nothing. No branch has it.
  ///
  /// - Returns: nil if the merge has conflicts.
  package func trialMerge(of head: CommitID, into tip: CommitID, titled title: String? = nil)
    throws(GitError) -> CommitID?
  {
    guard let tree: String = try mergedTree(of: tip, and: head) else { return nil }
    return try commit(
      .merge(head, giving: tree), onto: tip, by: "configsync", email: "merger@configsync.invalid",
      message: title ?? "Trial merge of \(head.short) into \(tip.short)")
  }

  /// Returns the latest common ancestor; nil if there is none, or if a shallow clone lacks it.
  package func mergeBase(of first: CommitID, and second: CommitID) throws(GitError) -> CommitID? {
    try objects.withHistory { repository in
      var (left, right, base) = (git_oid(), git_oid(), git_oid())
      git_oid_fromstr(&left, first.text)
      git_oid_fromstr(&right, second.text)
      return git_merge_base(&base, repository, &left, &right) == 0 ? GitRepository.id(&base) : nil
    }
  }

  private static func merged(
    _ first: OpaquePointer, _ second: OpaquePointer, in repository: OpaquePointer
  )
    throws(GitError) -> git_oid
  {
    var (index, tree) = (OpaquePointer?.none, git_oid())
    try check(git_merge_commits(&index, repository, first, second, nil), "merge")
    defer { git_index_free(index) }
    guard git_index_has_conflicts(index) == 0 else {
      throw .failed(
        operation: "merge",
        reason: "both branches change " + conflicts(in: index).joined(separator: ", "))
    }
    try check(git_index_write_tree_to(&tree, index, repository), "write the tree")
    return tree
  }

  private static func conflicts(in index: OpaquePointer?) -> [String] {
    var iterator: OpaquePointer?
    guard git_index_conflict_iterator_new(&iterator, index) == 0 else { return [] }
    defer { git_index_conflict_iterator_free(iterator) }
    var paths: [String] = []
    var (base, ours, theirs):
      (
        UnsafePointer<git_index_entry>?, UnsafePointer<git_index_entry>?,
        UnsafePointer<git_index_entry>?
      ) = (nil, nil, nil)
    while git_index_conflict_next(&base, &ours, &theirs, iterator) == 0 {
      if let path = (ours ?? theirs ?? base)?.pointee.path { paths.append(String(cString: path)) }
    }
    return paths.sorted()
  }

  private static func commit(
    _ treeID: git_oid, _ parents: [OpaquePointer?], by author: String, email: String,
    _ message: String,
    in repository: OpaquePointer
  ) throws(GitError) -> CommitID {
    var (treeID, parents, tree, made) = (treeID, parents, OpaquePointer?.none, git_oid())
    try check(git_tree_lookup(&tree, repository, &treeID), "read a tree")
    defer { git_tree_free(tree) }
    var person: UnsafeMutablePointer<git_signature>?
    try check(
      git_signature_now(&person, oneLine(author).filter { !"<>".contains($0) }, email),
      "name the author")
    defer { git_signature_free(person) }
    try check(
      git_commit_create(
        &made, repository, nil, person, person, nil, message, tree, parents.count, &parents),
      "write the commit")
    return id(&made)
  }
}
