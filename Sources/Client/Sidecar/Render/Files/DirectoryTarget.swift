import Foundation
import HostSystem

/// An output that is a directory with a file for each key.
///
/// ```text
/// ..configsync-ID/tls/key    a version, with all files
/// ..data -> ..configsync-ID  the current version; one rename replaces this link
/// tls/key -> ../..data/tls/key
/// ```
///
/// The directory itself is never replaced, so it may be a mount point or be mounted elsewhere. Its subdirectories are
/// real ones, so other programs' files in them never end up in a version.
struct DirectoryTarget: OutputTarget {
  private static let versionStart: String = "..configsync-"
  private static let currentName: String = "..data"
  /// The mode of a new directory. Each file has its own permissions.
  private static let directoryMode: UInt32 = 0o755

  let path: FilePath
  /// The content by relative path.
  let contents: [FilePath: [UInt8]]
  let access: FileAccess

  init(path: String, contents: [FilePath: [UInt8]], access: FileAccess) {
    self.path = FilePath(path).resolved()
    self.contents = contents
    self.access = access
  }

  var files: [FilePath: [UInt8]] {
    Dictionary(uniqueKeysWithValues: contents.map { (current / $0.key, $0.value) })
  }

  var directories: [FilePath] { [path] + subdirectories.map { path / $0 } }

  var reloadMarker: FilePath { path / (DirectoryTarget.versionStart + "reload") }

  var fingerprint: [FileStatus?] {
    let entries: [FilePath] = names.flatMap { [current / $0, path / $0] }
    return ([current] + directories + entries).map(\.status)
  }

  var isCurrent: Bool {
    currentVersion?.descendants.sorted() == names && hasCurrentFiles && names.allSatisfy(isLinked)
      && subdirectories.allSatisfy(hasSameAccessInVersion)
  }

  private var names: [FilePath] { contents.keys.sorted() }
  private var subdirectories: [FilePath] { Set(contents.keys.flatMap(\.ancestors)).sorted() }
  private var current: FilePath { path / DirectoryTarget.currentName }

  private var currentVersion: FilePath? {
    guard let name: String = current.linkTarget?.description, DirectoryTarget.isVersion(name),
      (path / name).status?.kind == .directory
    else { return nil }
    return path / name
  }

  func stage(keeping known: KnownPermissions) throws -> any StagedOutput {
    try checkForObstacles()
    let isNew: Bool = path.status == nil
    if isNew { try DirectoryTarget.makeDirectory(path, permissions: known.byDirectory[path]) }
    let version: FilePath = newVersionPath()
    try DirectoryTarget.makeDirectory(version)
    let staged: Staged = Staged(target: self, path: version, createdRoot: isNew)
    for name in subdirectories {
      // A file must not be easier to reach through the version than through its link.
      let model: FilePermissions? = try known.permissions(ofDirectory: path / name)
      try DirectoryTarget.makeDirectory(version / name, permissions: model)
    }
    for name in names { try write(name, into: version, keeping: known) }
    for directory in subdirectories.map({ version / $0 }) + [version] {
      try StagedFile.sync(directory: directory.description)
    }
    return staged
  }

  func removeLeftovers() -> Bool {
    let now: Duration = .seconds(Date().timeIntervalSince1970)
    var isDone: Bool = true
    for name in path.children where DirectoryTarget.isVersion(name) {
      let version: FilePath = path / name
      // Another process holds its lock until after its commit, so the lock is examined first.
      guard let status: FileStatus = version.status, !StagingLock.isHeld(on: version),
        version != currentVersion
      else { continue }
      let age: Duration = now - status.changeTime
      if (.zero - RenderLimits.retention..<RenderLimits.retention).contains(age) {
        isDone = false
      } else {
        remove(version: version)
      }
    }
    return isDone
  }

  // MARK: - Versions

  private static func isVersion(_ name: String) -> Bool {
    StagingLock.isName(name, start: versionStart)
  }

  private func newVersionPath() -> FilePath {
    path / (DirectoryTarget.versionStart + StagingLock.randomID())
  }

  /// Returns true if a subdirectory of the current version has the mode and the owner of the visible one.
  private func hasSameAccessInVersion(_ name: FilePath) -> Bool {
    guard let visible: FileStatus = (path / name).status,
      let hidden: FileStatus = (current / name).status
    else { return false }
    return visible.mode & 0o777 == hidden.mode & 0o777 && visible.user == hidden.user
      && visible.group == hidden.group
  }

  /// - Parameter permissions: nil for those of a new directory.
  private static func makeDirectory(_ path: FilePath, permissions: FilePermissions? = nil) throws {
    guard mkdir(path.description, 0o700) == 0 else {
      throw FileProblem(failedTo: "create the directory", path.description)
    }
    let descriptor: Int32 = open(path.description, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard descriptor >= 0 else { throw FileProblem(failedTo: "open", path.description) }
    defer { close(descriptor) }
    let setgid: UInt32 = (FileStatus(descriptor: descriptor)?.mode ?? 0) & 0o2000
    try (permissions ?? FilePermissions(mode: directoryMode | setgid)).apply(
      to: descriptor, of: path)
  }

  private func write(_ name: FilePath, into version: FilePath, keeping known: KnownPermissions)
    throws
  {
    let bytes: [UInt8] = contents[name] ?? []
    let existing: FilePath = current / name
    let file: String = (version / name).description
    let permissions: FilePermissions = try known.next(
      for: existing, link: path / name, access: access)
    // An unchanged file is shared between versions, which saves a sync and keeps its modification time.
    if existing.holds(bytes), try FilePermissions(of: existing) == permissions,
      link(existing.description, file) == 0
    {
      return
    }
    let staging: FilePath = version / (DirectoryTarget.versionStart + "file")
    let staged: StagedFile = try StagedFile(
      bytes, replacing: (path / name).description, stagingPath: staging.description
    ) { try permissions.apply(to: $0, of: path / name) }
    guard rename(staged.path, file) == 0 else {
      throw FileProblem(failedTo: "write", (path / name).description)
    }
  }

  /// Makes a version the current one. Its links come first, so that new names appear with the switch.
  private func activate(_ version: FilePath) throws {
    let added: [FilePath] = version.descendants.filter { !isLinked($0) }
    for name in added { try addLink(for: name, of: version) }
    for directory in Set(added.flatMap(\.ancestors)).sorted() {
      try StagedFile.sync(directory: (path / directory).description)
    }
    let previous: FilePath? = currentVersion
    // The retention of the previous version counts from now.
    if let previous { utimes(previous.description, nil) }
    try replace(current, withLinkTo: version.name)
    if let previous { removeDanglingLinks(of: previous) }
  }

  private func remove(version: FilePath) {
    if version.status?.kind == .directory { removeDanglingLinks(of: version) }
    // If this fails, the next call of `removeLeftovers` tries again.
    try? FileManager.default.removeItem(atPath: version.description)
  }

  // MARK: - Links

  private func linkTarget(for name: FilePath) -> FilePath {
    FilePath(String(repeating: "../", count: name.ancestors.count) + DirectoryTarget.currentName)
      / name
  }

  private func isLinked(_ name: FilePath) -> Bool {
    (path / name).linkTarget == linkTarget(for: name)
  }

  /// Throws unless all links can be made without touching an entry of another program.
  private func checkForObstacles() throws {
    func problem(_ entry: FilePath) -> FileProblem {
      FileProblem("'\(entry)' was not written by configsync, and is in the way: move or remove it")
    }
    guard path.status == nil || path.status?.kind == .directory else {
      throw FileProblem("'\(path)' is not a directory")
    }
    guard current.status == nil || DirectoryTarget.isVersion(current.linkTarget?.description ?? "")
    else { throw problem(current) }
    for name in names where !isLinked(name) {
      for directory in name.ancestors where !isLinked(directory) {
        let kind: FileStatus.Kind? = (path / directory).status?.kind
        guard kind == nil || kind == .directory else { throw problem(path / directory) }
      }
      guard let status: FileStatus = (path / name).status else { continue }
      // An editor replaces the link of one of our files with a regular file.
      let isOurs: Bool =
        status.kind == .directory
        ? (path / name).descendants.allSatisfy { isLinked(name / $0) }
        : (current / name).status?.kind == .file
      guard isOurs else { throw problem(path / name) }
    }
  }

  private func addLink(for name: FilePath, of version: FilePath) throws {
    for directory in name.ancestors {
      if isLinked(directory) { unlink((path / directory).description) }
      if (path / directory).status?.kind != .directory {
        try DirectoryTarget.makeDirectory(
          path / directory, permissions: FilePermissions(of: version / directory, kind: .directory))
      }
    }
    if (path / name).status?.kind == .directory {
      for child in (path / name).descendants { removeLink(for: name / child, below: name) }
      rmdir((path / name).description)
    }
    try replace(path / name, withLinkTo: linkTarget(for: name).description)
  }

  private func replace(_ entry: FilePath, withLinkTo target: String) throws {
    if symlink(target, entry.description) == 0 { return }
    let staging: String = newVersionPath().description
    defer { unlink(staging) }
    guard errno == EEXIST, symlink(target, staging) == 0, rename(staging, entry.description) == 0
    else { throw FileProblem(failedTo: "create the symbolic link", entry.description) }
  }

  private func removeDanglingLinks(of version: FilePath) {
    for name in version.descendants where (current / name).status?.kind != .file {
      removeLink(for: name)
    }
  }

  /// Removes a link of ours, and the directories that this leaves empty. A directory whose mode was changed stays, so
  /// that it protects later files too.
  ///
  /// - Parameter kept: a directory that stays, with those above it.
  private func removeLink(for name: FilePath, below kept: FilePath? = nil) {
    guard isLinked(name) else { return }
    unlink((path / name).description)
    for directory in name.ancestors.reversed() {
      let mode: UInt32 = (path / directory).status?.mode ?? 0
      guard directory != kept, mode & 0o777 == DirectoryTarget.directoryMode,
        rmdir((path / directory).description) == 0
      else { return }
    }
  }

  private final class Staged: StagedOutput {
    let path: FilePath
    private let target: DirectoryTarget
    private let previous: FilePath?
    private let lock: StagingLock
    private let createdRoot: Bool

    init(target: DirectoryTarget, path: FilePath, createdRoot: Bool) {
      self.target = target
      self.path = path
      self.createdRoot = createdRoot
      previous = target.currentVersion
      lock = StagingLock(path)
    }

    deinit {
      guard target.currentVersion != path else { return }
      target.remove(version: path)
      if createdRoot { rmdir(target.path.description) }
    }

    func keepPrevious() {
      // The previous version is retained after a commit anyway.
    }

    func commit() throws {
      // A check can take long enough for another program to put a file in the way.
      try target.checkForObstacles()
      try target.activate(path)
    }

    func rollBack() {
      // The failure that caused the rollback is reported, and the next attempt repairs the directory.
      if let previous { try? target.activate(previous) } else { unlink(target.current.description) }
    }
  }
}
