public import ArgumentParser
import CacheStorage
import Checkout
import Compiler
import ConfigModel
import Foundation
public import GitSource
import HostSystem
import RecordModel

extension SourceDirectory: ExpressibleByArgument {
  public init?(argument: String) { self.init(argument) }

  public var defaultValueDescription: String { path ?? "." }

  /// The help of `--path`.
  static var help: ArgumentHelp {
    ArgumentHelp("The source's directory, relative to the repository root.", valueName: "directory")
  }
}

/// Flags `--repo` and `--path` of commands that read a local repository.
struct RepositoryOptions: ParsableArguments {
  @Option(help: "The Git repository: a path or a file:// URL.")
  var repo = environment("REPO", ".")

  @Option(name: .customLong("path"), help: SourceDirectory.help)
  var givenPath: SourceDirectory?

  var path: SourceDirectory { givenPath ?? .root }

  /// Opens the source for a command that changes nothing: without `--path`, the one nearest to `repo`.
  func openNearest() throws -> GitRepository {
    try GitRepository.nearest(to: repo, path: givenPath)
  }

  func open() throws -> GitRepository { try GitRepository.opening(repo, directory: path) }

  /// Resolves the name of a commit. A full ID needs no repository.
  func commit(named name: String) throws -> CommitID {
    do {
      return try CommitID(name) ?? open().resolve(name)
    } catch let error as GitError {
      throw CommandFailure(.unknown, "\(error)")
    }
  }
}

extension GitRepository {
  /// - Throws: `CommandFailure` if there is no repository.
  static func opening(_ location: String, directory: SourceDirectory) throws -> GitRepository {
    do {
      return try GitRepository(location, directory: directory)
    } catch {
      throw CommandFailure(.unknown, error.description)
    }
  }
}

/// The repository of commands that take its folder as an argument, too.
struct FolderOptions: ParsableArguments {
  @Argument(
    help: ArgumentHelp(
      "A file or directory of the source. Default: the current directory.", valueName: "path"))
  var folder: String?

  @OptionGroup var repository: RepositoryOptions

  func open() throws -> GitRepository {
    var repository = repository
    if let folder { repository.repo = folder }
    if let folder, !folder.contains(":"), access(folder, F_OK) != 0 {
      throw CommandFailure(
        .unknown,
        "there is no file or directory \(SecretPath.display(folder)). To select keys, use 'configsync build --prefix PREFIX'"
      )
    }
    return try repository.openNearest()
  }

  /// The argument, if it names a file.
  var file: String? {
    folder.flatMap {
      FileStatus(resolving: $0)?.kind == .directory || $0.hasPrefix("file://") ? nil : $0
    }
  }
}

extension GitRepository {
  /// Returns the tree of a revision or the working tree, in which the source's directory must exist.
  ///
  /// - Throws: `CommandFailure` with exit code 2.
  func sourceTree(at revision: String?) async throws -> SourceTree {
    let tree: SourceTree = try await tree(at: revision)
    do {
      try requireSettings(in: tree)
    } catch {
      throw CommandFailure(.unknown, error.description)
    }
    return tree
  }

  /// Returns the tree of a revision, or the working tree if the revision is nil.
  ///
  /// - Throws: `CommandFailure` with exit code 2.
  func tree(at revision: String?) async throws -> SourceTree {
    do {
      guard let revision: String = try await gitName(of: revision) else { return try workingTree() }
      let commit = try resolve(revision)
      try await fill([commit])
      return try tree(of: commit)
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }
}

/// Flag `--cache-dir`: the directory that keeps the content of compiled files for the next run.
struct CacheOptions: ParsableArguments {
  @Option(
    help: """
      A directory that caches committed files, so that later runs read only new ones. It is \
      private to this user; use a separate one for less trusted runs.
      """)
  var cacheDir = environment("CACHE_DIR", "")

  /// Opens the cache. If another process uses the directory, the cache is kept in memory only.
  ///
  /// - Parameter folder: a folder in the directory, so that each source has its own cache.
  /// - Throws: `CommandFailure` if the directory can't be used.
  func makeCache(in folder: String = "", for purpose: CompileCache.Purpose = .compilation) throws
    -> CompileCache
  {
    CompileCache(storage: try openDirectory(in: folder), for: purpose)
  }

  private func openDirectory(in folder: String) throws -> CacheDirectory? {
    guard !cacheDir.isEmpty else { return nil }
    let cacheDir = folder.isEmpty ? cacheDir : cacheDir + "/" + folder
    guard let program = ProgramIdentity.current() else {
      throw CommandFailure(
        .unknown,
        "this build of configsync, or one of its libraries, has no build ID: omit --cache-dir")
    }
    do {
      return try CacheDirectory(path: cacheDir, program: program)
    } catch let error as CacheDirectoryError where error == .busy(path: cacheDir) {
      printError("note: \(error): continuing without the cache")
      return nil
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }
}
