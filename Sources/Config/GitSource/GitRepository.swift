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
  /// True if the references are in a reftable, which only `git` can read.
  let usesReftable: Bool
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
    self.path = path
    objects = try GitRepository.open(path: path, location: location)
    usesReftable = objects.withPointer {
      access(String(cString: git_repository_commondir($0)) + "reftable/tables.list", F_OK) == 0
    }
    addQuarantine()
  }

  /// Makes pushed objects readable if this process runs in a `pre-receive` hook. Git keeps them in
  /// a folder of their own until the hook accepts the push (git-receive-pack(1)).
  private func addQuarantine() {
    guard let folder: String = getenv("GIT_QUARANTINE_PATH").map({ String(cString: $0) }) else {
      return
    }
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

  /// The directory with `HEAD` and the index, with a trailing slash.
  package var gitDirectory: String {
    objects.withPointer { String(cString: git_repository_path($0)) }
  }

  /// Returns a Boolean setting of Git; nil if it is not set.
  func setting(_ name: String) -> Bool? {
    objects.withPointer { repository in
      var configuration: OpaquePointer?
      guard git_repository_config_snapshot(&configuration, repository) == 0 else { return nil }
      defer { git_config_free(configuration) }
      var value: Int32 = 0
      return git_config_get_bool(&value, configuration, name) == 0 ? value != 0 : nil
    }
  }

  // MARK: - Commits

  static func id(_ oid: UnsafePointer<git_oid>?) -> CommitID {
    guard let id = CommitID(hexadecimal(oid)) else { preconditionFailure("an object has an id") }
    return id
  }

  static func hexadecimal(_ oid: UnsafePointer<git_oid>?) -> String {
    String(unsafeUninitializedCapacity: 40) { digits in
      digits.withMemoryRebound(to: CChar.self) { _ = git_oid_fmt($0.baseAddress, oid) }
      return 40
    }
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
        var facts = CommitFacts(
          commit: id, parents: parents,
          tree: GitRepository.hexadecimal(git_commit_tree_id(commit)),
          author: GitRepository.person(git_commit_author(commit), encoding),
          committer: GitRepository.person(git_commit_committer(commit), encoding),
          subject: git_commit_summary(commit).map { GitRepository.text($0, encoding) } ?? "",
          body: git_commit_body(commit).map { GitRepository.text($0, encoding) },
          trailers: try GitRepository.trailers(of: commit))
        facts.trailers = facts.consentsInTitle + facts.trailers
        return facts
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
    return squashedTrailers(in: String(cString: message))
      + (0..<found.count).compactMap { index in
        guard let trailer = found.trailers?[index], let key = trailer.key, let value = trailer.value
        else { return nil }
        // Like Git, without white space at the end of the value.
        let bytes = String(cString: value).utf8.reversed().drop { $0 <= 0x20 }.reversed()
        return CommitFacts.Trailer(
          key: String(cString: key), value: String(decoding: Array(bytes), as: UTF8.self))
      }
  }

  /// Returns the lines that allow a deletion or plaintext, from all paragraphs but the last. A squash
  /// merge leaves the trailers of its commits there, and may indent them.
  private static func squashedTrailers(in message: String) -> [CommitFacts.Trailer] {
    let lines: [Substring] = message.split(
      omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    let lastParagraph: Int = lines.dropLast().lastIndex(of: "") ?? 0
    return lines.enumerated().dropFirst().compactMap { index, line in
      let words: [Substring] = line.split { $0 == ":" || $0.isWhitespace }
      guard index < lastParagraph || line.hasPrefix(" "), words.count == 2, line.contains(":"),
        words[0].lowercased().hasPrefix("configsync-allow-")
      else { return nil }
      return CommitFacts.Trailer(key: String(words[0]), value: String(words[1]))
    }
  }

  /// Decodes a text of a commit from the encoding that the commit names (`i18n.commitEncoding`), or
  /// from UTF-8 if it names none.
  private static func text(_ bytes: UnsafePointer<CChar>, _ encoding: String?) -> String {
    let text = Data(bytes: bytes, count: strlen(bytes))
    return encoding.flatMap { String(bytes: text, gitEncoding: $0) } ?? String(cString: bytes)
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
    do {
      return try descends(commit, from: ancestor)
    } catch {
      // libgit2 walks past the end of a shallow clone. Git doesn't, but only its yes is certain there.
      guard try !shallowCommits().isEmpty,
        (try? git(
          ["merge-base", "--is-ancestor", ancestor.text, commit.text], to: "compare commits"))
          != nil
      else { throw error }
      return true
    }
  }

  private func descends(_ commit: CommitID, from ancestor: CommitID) throws(GitError) -> Bool {
    try objects.withHistory { repository throws(GitError) in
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
