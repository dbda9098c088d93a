import CLibGit2
import Synchronization

/// An open libgit2 repository. Trees that were read from it keep it open, because they load the
/// bytes of their files on demand.
final class GitObjects: Sendable {
  /// A libgit2 object. A repository is used only while `state` is locked.
  private struct Handle: @unchecked Sendable { let pointer: OpaquePointer }

  private struct State {
    let handle: Handle
    /// The handle for `withHistory`, created at its first call: the same object database, without
    /// the files of the repository around it.
    var history: Handle?
    /// True before the first read, and from `close` until the next one.
    var isClosed: Bool = true
    /// A further directory with objects.
    var alternate: String?
    var hasFailed: Bool = false
  }

  private let state: Mutex<State>

  /// Takes ownership of a libgit2 repository; `deinit` frees it.
  init(_ repository: OpaquePointer) {
    state = Mutex(State(handle: Handle(pointer: repository)))
  }

  deinit {
    state.withLock { state in
      git_repository_free(state.history?.pointer)
      git_repository_free(state.handle.pointer)
    }
  }

  /// Frees the object database with its descriptors, mappings and caches. The next read opens it
  /// again.
  func close() {
    state.withLock { state in
      var empty: OpaquePointer?
      guard !state.isClosed, git_odb_new(&empty) == 0 else { return }
      git_repository_free(state.history?.pointer)
      git_repository_set_odb(state.handle.pointer, empty)
      git_odb_free(empty)
      state.history = nil
      state.isClosed = true
    }
  }

  /// Makes the objects in another directory readable, too.
  func setAlternate(_ directory: String) {
    state.withLock { $0.alternate = directory }
    close()
  }

  /// True if an operation has failed since `forgetFailures`, which may be due to corruption.
  var hasFailed: Bool { state.withLock { $0.hasFailed } }

  func forgetFailures() { state.withLock { $0.hasFailed = false } }

  /// Runs `body` on the repository under the lock, so that calls run one at a time.
  func withRepository<Value: Sendable>(
    _ body: (OpaquePointer) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    try whileOpen { state throws(GitError) in try body(state.handle.pointer) }
  }

  /// Runs `body`, under the lock, on a handle that reports the parents of every commit, even if a
  /// shallow fetch has left them out.
  ///
  /// The usual handle does not. From 1.7 on, libgit2 reads once, when it opens a repository, at
  /// which commits a shallow fetch has cut the history, and reports no parents for them. Such a
  /// commit would pass for the first one of the history, even after the rest has been fetched.
  func withHistory<Value: Sendable>(
    _ body: (OpaquePointer) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    try whileOpen { state throws(GitError) in
      if let known = state.history { return try body(known.pointer) }
      var (database, made) = (OpaquePointer?.none, OpaquePointer?.none)
      try check(git_repository_odb(&database, state.handle.pointer), "open the object database")
      defer { git_odb_free(database) }
      try check(git_repository_wrap_odb(&made, database), "open the history")
      guard let made else { preconditionFailure("libgit2 has made a repository") }
      state.history = Handle(pointer: made)
      return try body(made)
    }
  }

  /// Runs `body` under the lock. It must not read objects, since the database may be closed.
  func withPointer<Value: Sendable>(_ body: (OpaquePointer) -> Value) -> Value {
    state.withLock { body($0.handle.pointer) }
  }

  private func whileOpen<Value: Sendable>(
    _ body: (inout State) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    let result: Result<Value, GitError> = state.withLock { state in
      do throws(GitError) {
        if state.isClosed { try GitObjects.open(&state) }
        return .success(try body(&state))
      } catch {
        state.hasFailed = true
        return .failure(error)
      }
    }
    return try result.get()
  }

  /// Opens the object database. The repository itself stays open, because opening one with
  /// extensions leaks memory in libgit2 1.5.
  private static func open(_ state: inout State) throws(GitError) {
    let directory: String = String(cString: git_repository_commondir(state.handle.pointer))
    var database: OpaquePointer?
    try check(git_odb_open(&database, directory + "objects"), "open the object database")
    defer { git_odb_free(database) }
    try check(
      configsync_guard_loose_objects(database, directory + "objects"), "open the object database")
    if let alternate: String = state.alternate {
      try check(git_odb_add_disk_alternate(database, alternate), "read the pushed objects")
    }
    try check(git_repository_set_odb(state.handle.pointer, database), "open the object database")
    state.isClosed = false
  }

  /// Returns the size of a blob in bytes.
  func size(ofBlob id: String) throws(GitError) -> Int {
    try withRepository { repository throws(GitError) in
      var oid = git_oid()
      git_oid_fromstr(&oid, id)
      return try GitObjects.size(of: &oid, in: repository)
    }
  }

  private static func size(
    of oid: UnsafePointer<git_oid>, in repository: OpaquePointer
  ) throws(GitError) -> Int {
    var database: OpaquePointer?
    try check(git_repository_odb(&database, repository), "open the object database")
    defer { git_odb_free(database) }
    var size = 0
    var type = GIT_OBJECT_ANY
    try check(git_odb_read_header(&size, &type, database, oid), "read an object's header")
    return size
  }

  /// Largest commit that is read, in bytes. Callers check the size first, with `checkSize`.
  static let commitLimit = 64 << 20
  /// Largest tree object (one folder) that is read, in bytes. Callers check the size first.
  static let treeLimit = 64 << 20

  /// Checks the size of an object before the object is read.
  ///
  /// - Throws: `GitError` if the object has more than `limit` bytes.
  static func checkSize(
    of oid: UnsafePointer<git_oid>, atMost limit: Int, in repository: OpaquePointer
  ) throws(GitError) {
    let size = try size(of: oid, in: repository)
    guard size <= limit else {
      throw .failed(
        operation: "read \(GitRepository.hexadecimal(oid))",
        reason: "it has \(size) bytes, more than \(limit)")
    }
  }

  /// Returns the bytes of a blob. They are read outside the lock, since the object database is thread-safe, and
  /// verifying their hash is a large part of a cold compilation.
  func blob(_ id: String) throws(GitError) -> [UInt8] {
    let database: Handle = try withRepository { repository throws(GitError) in
      var database: OpaquePointer?
      try check(git_repository_odb(&database, repository), "open the object database")
      guard let database else { preconditionFailure("libgit2 has opened the database") }
      return Handle(pointer: database)
    }
    defer { git_odb_free(database.pointer) }
    var oid: git_oid = git_oid()
    var object: OpaquePointer?
    git_oid_fromstr(&oid, id)
    defer { git_odb_object_free(object) }
    do throws(GitError) {
      try check(git_odb_read(&object, database.pointer, &oid), "read the blob \(id)")
      guard git_odb_object_type(object) == GIT_OBJECT_BLOB else {
        throw .failed(operation: "read the blob \(id)", reason: "the object has another type")
      }
    } catch {
      state.withLock { $0.hasFailed = true }
      throw error
    }
    return [UInt8](
      UnsafeRawBufferPointer(start: git_odb_object_data(object), count: git_odb_object_size(object))
    )
  }
}
