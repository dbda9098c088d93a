import CLibGit2
import Synchronization

/// An open libgit2 repository. Trees that were read from it keep it open, because they load the
/// bytes of their files on demand.
final class GitObjects: Sendable {
  /// A libgit2 repository. It is used only while `state` is locked.
  private struct Handle: @unchecked Sendable { let pointer: OpaquePointer }

  /// Largest number of blob sizes in the cache. When it is reached, the cache is emptied.
  private static let rememberedSizes = 1_000_000

  private struct State {
    let handle: Handle
    /// The handle for `withHistory`, created at its first call: the same object database, without
    /// the files of the repository around it.
    var history: Handle?
    var sizes: [String: Int] = [:]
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

  /// Runs `body` on the repository under the lock, so that calls run one at a time.
  func withRepository<Value: Sendable>(
    _ body: (OpaquePointer) throws(GitError) -> Value
  ) throws(GitError) -> Value {
    let result: Result<Value, GitError> = withPointer { pointer in
      do throws(GitError) {
        return .success(try body(pointer))
      } catch {
        return .failure(error)
      }
    }
    return try result.get()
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
    let result: Result<Value, GitError> = state.withLock { state in
      do throws(GitError) {
        if let known = state.history { return .success(try body(known.pointer)) }
        var (database, made) = (OpaquePointer?.none, OpaquePointer?.none)
        try check(
          git_repository_odb(&database, state.handle.pointer), "open the object database")
        defer { git_odb_free(database) }
        try check(git_repository_wrap_odb(&made, database), "open the history")
        guard let made else { preconditionFailure("libgit2 has made a repository") }
        state.history = Handle(pointer: made)
        return .success(try body(made))
      } catch {
        return .failure(error)
      }
    }
    return try result.get()
  }

  func withPointer<Value: Sendable>(_ body: (OpaquePointer) -> Value) -> Value {
    state.withLock { body($0.handle.pointer) }
  }

  /// Returns the size of a blob in bytes.
  func size(ofBlob id: String) throws(GitError) -> Int {
    if let known = state.withLock({ $0.sizes[id] }) { return known }
    let size = try withRepository { repository throws(GitError) in
      var oid = git_oid()
      git_oid_fromstr(&oid, id)
      return try GitObjects.size(of: &oid, in: repository)
    }
    state.withLock { state in
      if state.sizes.count >= GitObjects.rememberedSizes { state.sizes.removeAll() }
      state.sizes[id] = size
    }
    return size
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

  func blob(_ id: String) throws(GitError) -> [UInt8] {
    try withRepository { repository throws(GitError) in
      var oid = git_oid()
      var blob: OpaquePointer?
      git_oid_fromstr(&oid, id)
      try check(git_blob_lookup(&blob, repository, &oid), "read the blob \(id)")
      defer { git_blob_free(blob) }
      return [UInt8](
        UnsafeRawBufferPointer(
          start: git_blob_rawcontent(blob), count: Int(git_blob_rawsize(blob))))
    }
  }
}
