import CLibGit2
public import ConfigModel
import Foundation
import Synchronization

/// A local Git repository, read through libgit2.
///
/// Commits are read from the object database, never from a checkout. Writing a commit, pushing, and
/// fetching what a partial clone lacks run the program `git`.
public final class GitRepository: Sendable {
  public let path: String
  /// The directory whose files are read and rolled back. Their paths are relative to it.
  public let directory: SourceDirectory
  let objects: GitObjects
  /// The trees that were read last, newest at the end. `tree(of:)` derives the next one from the
  /// newest.
  let recentTrees = Mutex<[RecentTree]>([])

  /// Size of one mapped part of a pack, and limit of all of them in the process.
  private static let (windowBytes, mappedBytes): (Int, Int) = (8 << 20, 64 << 20)
  /// Limit of the packs that the process keeps open. Beyond either limit, libgit2 closes the least
  /// recently used.
  private static let openPacks: Int = 16

  private static let library: Int32 = {
    let count = git_libgit2_init()
    // If libgit2 does not accept the extensions, it refuses to open a repository that uses one, and
    // names the extension.
    _ = configsync_know_extensions()
    // This also disables the object cache: `recentTrees` and the compiler keep what is read again.
    configsync_limit_resources(windowBytes, mappedBytes, openPacks)
    return count
  }()

  let treeLimits: TreeLimits

  /// Opens a repository, bare or with a working tree.
  ///
  /// - Parameter location: a path or a `file://` URL.
  public convenience init(_ location: String, directory: SourceDirectory = .root) throws(GitError) {
    try self.init(location, directory: directory, treeLimits: TreeLimits())
  }

  init(_ location: String, directory: SourceDirectory = .root, treeLimits: TreeLimits)
    throws(GitError)
  {
    self.directory = directory
    self.treeLimits = treeLimits
    precondition(GitRepository.library > 0, "libgit2 starts")
    var path = location
    if path.hasPrefix("file://") {
      path = String(path.dropFirst("file://".count))
    } else if path.contains("://") || GitRepository.isRemoteShorthand(path) {
      throw .notLocal(url: location)
    }
    var repository: OpaquePointer?
    var code = git_repository_open_ext(&repository, path, 0, nil)
    // If `safe.directory` is not set, libgit2 1.5 reports the missing setting instead of the wrong
    // owner.
    if code == GIT_EOWNER.rawValue
      || code == GIT_ENOTFOUND.rawValue && lastReason().contains("safe.directory")
    {
      guard GitRepository.trustsEveryOwner else {
        throw .otherOwner(path: URL(fileURLWithPath: path).standardizedFileURL.path)
      }
      // libgit2 can switch the check of owners off only for the whole process.
      try check(configsync_trust_every_owner(), "read safe.directory")
      code = git_repository_open_ext(&repository, path, 0, nil)
    }
    guard code == 0, let repository else {
      throw .notRepository(path: location, reason: lastReason())
    }
    self.path = path
    objects = GitObjects(repository)
    addQuarantine()
  }

  /// True if the user's or the system's configuration has `safe.directory = *`. libgit2 itself
  /// knows this value only from 1.7 on.
  private static var trustsEveryOwner: Bool {
    var configuration: OpaquePointer?
    guard git_config_open_default(&configuration) == 0 else { return false }
    defer { git_config_free(configuration) }
    var isEvery = false
    git_config_get_multivar_foreach(
      configuration, "safe.directory", nil,
      { entry, found in
        guard let value = entry?.pointee.value, let found else { return 0 }
        // An empty value cancels all values before it.
        let text = String(cString: value)
        let isEvery = found.assumingMemoryBound(to: Bool.self)
        isEvery.pointee = text == "*" || (isEvery.pointee && !text.isEmpty)
        return 0
      }, &isEvery)
    return isEvery
  }

  /// Makes pushed objects readable if this process runs in a `pre-receive` hook. Git keeps them in
  /// a folder of their own until the hook accepts the push (git-receive-pack(1)).
  private func addQuarantine() {
    guard let folder = ProcessInfo.processInfo.environment["GIT_QUARANTINE_PATH"] else { return }
    // The variable belongs to the hook's repository. This one may be another.
    guard let own = objects.withPointer({ git_repository_path($0).map { String(cString: $0) } }),
      URL(fileURLWithPath: folder).resolvingSymlinksInPath().path.hasPrefix(
        URL(fileURLWithPath: own).resolvingSymlinksInPath().path + "/")
    else { return }
    objects.setAlternate(folder)
  }

  /// Closes the packs and frees the memory that reading them took. The next read opens them again.
  ///
  /// libgit2 never closes a pack that Git has deleted, so a long-running process calls this between
  /// uses.
  package func closeFiles() { objects.close() }

  /// Creates a repository at `path` with the branch `main`. An existing repository stays as it is.
  public static func create(at path: String) throws(GitError) {
    precondition(library > 0, "libgit2 starts")
    var options = git_repository_init_options()
    git_repository_init_options_init(&options, UInt32(GIT_REPOSITORY_INIT_OPTIONS_VERSION))
    options.flags = GIT_REPOSITORY_INIT_MKPATH.rawValue
    var repository: OpaquePointer?
    let code = "main".withCString { branch in
      options.initial_head = branch
      return git_repository_init_ext(&repository, path, &options)
    }
    try check(code, "create a repository in \(path)")
    git_repository_free(repository)
  }

  /// Returns whether `path` has the form `user@host:path`, Git's short form of an ssh URL.
  static func isRemoteShorthand(_ path: String) -> Bool {
    guard let colon = path.firstIndex(of: ":") else { return false }
    return !path[..<colon].contains("/") && path[..<colon].contains("@")
  }

  /// Runs `body` on the libgit2 repository under its lock, so that calls run one at a time.
  func withRepository<Value: Sendable>(
    _ body: (OpaquePointer) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    try objects.withRepository(body)
  }

  public var isBare: Bool {
    objects.withPointer { git_repository_is_bare($0) == 1 }
  }

  /// The folder of the working tree, with a slash at its end; nil for a bare repository.
  public var workingDirectory: String? {
    objects.withPointer { git_repository_workdir($0).map { String(cString: $0) } }
  }

  // MARK: - Commits

  /// Returns the commit that a revision names: a branch, tag, id or anything that `git rev-parse`
  /// accepts.
  ///
  /// Unlike in Git, a branch takes precedence over a tag of the same name, as in `GitMirror`.
  public func resolve(_ revision: String = "HEAD") throws(GitError) -> CommitID {
    let qualified: String = preferringBranch(revision)
    return try withRepository { repository throws(GitError) in
      if revision == "HEAD", git_repository_head_unborn(repository) == 1 {
        throw .unbornBranch(name: GitRepository.headName(repository))
      }
      var object: OpaquePointer?
      guard !GitRepository.isMissingReference(revision, in: repository),
        git_revparse_single(&object, repository, qualified) == 0
      else {
        throw .unknownRevision(revision)
      }
      defer { git_object_free(object) }
      var commit: OpaquePointer?
      guard git_object_peel(&commit, object, GIT_OBJECT_COMMIT) == 0 else {
        throw .unknownRevision(revision)
      }
      defer { git_object_free(commit) }
      return GitRepository.id(git_object_id(commit))
    }
  }

  /// Returns true if a revision can only be the name of a reference, and there is no such reference.
  ///
  /// libgit2 1.5 would go on to match it against a regular expression, and leaks memory on each
  /// mismatch.
  private static func isMissingReference(_ revision: String, in repository: OpaquePointer) -> Bool {
    let mayBeID: Bool = revision.contains(#/(^|-g)[0-9a-fA-F]+$/#)
    guard !mayBeID, revision != "@", git_reference_is_valid_name("refs/heads/" + revision) == 1
    else { return false }
    var reference: OpaquePointer?
    defer { git_reference_free(reference) }
    return git_reference_dwim(&reference, repository, revision) != 0
  }

  /// Returns the name of the branch that a revision names; nil if it names no branch. `HEAD` names
  /// the branch that is checked out.
  public func branchName(of revision: String) -> String? {
    objects.withPointer { repository in
      if revision == "HEAD" {
        if git_repository_head_detached(repository) == 1 { return nil }
        return GitRepository.headName(repository)
      }
      let name = revision.hasPrefix("refs/heads/") ? String(revision.dropFirst(11)) : revision
      var reference: OpaquePointer?
      guard git_reference_lookup(&reference, repository, "refs/heads/" + name) == 0 else {
        return nil
      }
      git_reference_free(reference)
      return name
    }
  }

  /// Returns the full name of the branch or else the tag `name`; nil if there is neither.
  package func reference(named name: String) -> String? {
    guard name != "HEAD", !name.hasPrefix("refs/"), CommitID(name) == nil else { return nil }
    return ["refs/heads/", "refs/tags/"].map { $0 + name }.first(where: hasValidReference)
  }

  /// Returns whether both a branch and a tag have this name.
  public func isBranchAndTag(_ name: String) -> Bool {
    hasValidReference("refs/heads/" + name) && hasValidReference("refs/tags/" + name)
  }

  /// Qualifies the name in a revision such as `main~2` if a tag would shadow a branch.
  private func preferringBranch(_ revision: String) -> String {
    let name: String = String(revision.prefix { !"~^".contains($0) })
    guard reference(named: name) != nil, hasValidReference("refs/tags/" + name) else {
      return revision
    }
    return (["refs/heads/", "refs/remotes/"].first { hasValidReference($0 + name) } ?? "")
      + revision
  }

  private func hasValidReference(_ name: String) -> Bool {
    objects.withPointer { repository in
      var reference: OpaquePointer?
      defer { git_reference_free(reference) }
      return git_reference_lookup(&reference, repository, name) == 0
    }
  }

  private static func headName(_ repository: OpaquePointer) -> String {
    var reference: OpaquePointer?
    guard git_reference_lookup(&reference, repository, "HEAD") == 0 else { return "HEAD" }
    defer { git_reference_free(reference) }
    let target = git_reference_symbolic_target(reference).map { String(cString: $0) } ?? "HEAD"
    return target.hasPrefix("refs/heads/") ? String(target.dropFirst(11)) : target
  }

  static func id(_ oid: UnsafePointer<git_oid>?) -> CommitID {
    guard let id = CommitID(hexadecimal(oid)) else { preconditionFailure("an object has an id") }
    return id
  }

  static func hexadecimal(_ oid: UnsafePointer<git_oid>?) -> String {
    var text = [CChar](repeating: 0, count: 41)
    git_oid_tostr(&text, text.count, oid)
    return String(decoding: text.prefix(40).map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  private static func odb(of repository: OpaquePointer) -> OpaquePointer? {
    var database: OpaquePointer?
    return git_repository_odb(&database, repository) == 0 ? database : nil
  }

  static func withCommit<Value>(
    _ id: CommitID, in repository: OpaquePointer,
    _ body: (OpaquePointer) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    var oid = git_oid()
    var commit: OpaquePointer?
    guard git_oid_fromstr(&oid, id.text) == 0 else { throw .unknownRevision(id.text) }
    // A missing commit has no size to check. The lookup below reports it.
    if let database = odb(of: repository) {
      defer { git_odb_free(database) }
      if git_odb_exists(database, &oid) == 1 {
        try GitObjects.checkSize(of: &oid, atMost: GitObjects.commitLimit, in: repository)
      }
    }
    guard
      git_commit_lookup(&commit, repository, &oid) == 0, let commit
    else { throw .unknownRevision(id.text) }
    defer { git_commit_free(commit) }
    return try body(commit)
  }

  public func facts(of id: CommitID) throws(GitError) -> CommitFacts {
    try objects.withHistory { repository throws(GitError) in
      try GitRepository.withCommit(id, in: repository) { commit throws(GitError) in
        let parents = (0..<git_commit_parentcount(commit)).map {
          GitRepository.id(git_commit_parent_id(commit, $0))
        }
        let encoding = git_commit_message_encoding(commit).map { String(cString: $0) }
        return CommitFacts(
          commit: id, parents: parents,
          tree: GitRepository.hexadecimal(git_commit_tree_id(commit)),
          author: GitRepository.person(git_commit_author(commit), encoding),
          committer: GitRepository.person(git_commit_committer(commit), encoding),
          subject: git_commit_summary(commit).map { GitRepository.text($0, encoding) } ?? "",
          body: git_commit_body(commit).map { GitRepository.text($0, encoding) },
          trailers: try GitRepository.trailers(of: commit))
      }
    }
  }

  /// Returns the trailers of the commit's message, as `git interpret-trailers` finds them.
  private static func trailers(
    of commit: OpaquePointer
  ) throws(GitError) -> [CommitFacts.Trailer] {
    guard let message = git_commit_message(commit) else { return [] }
    var found = git_message_trailer_array()
    try check(git_message_trailers(&found, message), "read the trailers of a commit")
    defer { git_message_trailer_array_free(&found) }
    return (0..<found.count).compactMap { index in
      guard let trailer = found.trailers?[index], let key = trailer.key, let value = trailer.value
      else { return nil }
      // Like Git, without white space at the end of the value.
      let bytes = String(cString: value).utf8.reversed().drop { $0 <= 0x20 }.reversed()
      return CommitFacts.Trailer(
        key: String(cString: key), value: String(decoding: Array(bytes), as: UTF8.self))
    }
  }

  /// Decodes a text of a commit from the encoding that the commit names (`i18n.commitEncoding`), or
  /// from UTF-8 if it names none.
  private static func text(_ bytes: UnsafePointer<CChar>, _ encoding: String?) -> String {
    guard let encoding, let text = TextEncoding.utf8(from: bytes, in: encoding) else {
      return String(cString: bytes)
    }
    return String(decoding: text, as: UTF8.self)
  }

  private static func person(
    _ signature: UnsafePointer<git_signature>?, _ encoding: String?
  ) -> CommitFacts.Person {
    let when = signature?.pointee.when
    return CommitFacts.Person(
      name: signature?.pointee.name.map { text($0, encoding) } ?? "",
      email: signature?.pointee.email.map { text($0, encoding) } ?? "",
      secondsSince1970: when?.time ?? 0, offsetMinutes: Int(when?.offset ?? 0))
  }

  /// Returns the commits from `tip` back along first parents, newest first, and at most `limit`.
  /// The list ends before `end`, or with the first commit of the history if `end` is not met.
  public func firstParents(
    from tip: CommitID, until end: CommitID? = nil, limit: Int = .max
  ) throws(GitError) -> [CommitID] {
    try objects.withHistory { repository throws(GitError) in
      var commits: [CommitID] = []
      var next: CommitID? = tip
      while let id = next, id != end, commits.count < limit {
        commits.append(id)
        next = try GitRepository.withCommit(id, in: repository) { commit in
          git_commit_parentcount(commit) > 0
            ? GitRepository.id(git_commit_parent_id(commit, 0)) : nil
        }
      }
      return commits
    }
  }

  /// Returns whether `commit` is `ancestor` or descends from it.
  public func isAncestor(_ ancestor: CommitID, of commit: CommitID) throws(GitError) -> Bool {
    if ancestor == commit { return true }
    return try objects.withHistory { repository throws(GitError) in
      var (old, new) = (git_oid(), git_oid())
      git_oid_fromstr(&old, ancestor.text)
      git_oid_fromstr(&new, commit.text)
      // A commit that the repository lacks is no ancestor, rather than an error.
      var held: OpaquePointer?
      guard git_commit_lookup(&held, repository, &old) == 0 else { return false }
      git_commit_free(held)
      let answer = git_graph_descendant_of(repository, &new, &old)
      try check(answer, "compare commits")
      return answer == 1
    }
  }
}
