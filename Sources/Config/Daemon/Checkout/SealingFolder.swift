package import Compiler
package import Foundation
package import GitSource
import KeyServices
import Reconciler
package import RecordModel
package import Sealing

/// The working tree of a repository, for the commands that seal and open its values.
package struct SealingFolder {
  package let repository: GitRepository
  package let tree: SourceTree
  package let settings: Settings
  private let top: URL

  package init(_ repository: GitRepository) throws {
    self.repository = repository
    guard let folder = repository.checkoutDirectory else {
      throw OperationError(
        .unknown, "the repository is bare: seal secrets in a clone with a working tree")
    }
    top = URL(fileURLWithPath: folder).resolvingSymlinksInPath()
    tree = try repository.workingTree()
    try repository.requireSettings(in: tree)
    guard let settings = readSettings(tree) else {
      throw OperationError(
        .refused, "configsync.yaml is invalid: run 'configsync validate' for details")
    }
    self.settings = settings
  }

  package var publicKeyFile: String { top.appendingPathComponent(KeyFile.publicName).path }

  package func publicKeys() throws -> [PublicSealingKey] {
    guard FileManager.default.fileExists(atPath: publicKeyFile) else {
      throw OperationError(
        .unknown,
        "the repository has no \(KeyFile.publicName): create it with 'configsync secret keygen'. "
          + "For a source in a subdirectory, pass --path instead")
    }
    return try KeyFile.publicKeys(in: PrivateFile.read(publicKeyFile))
  }

  /// Returns the path of a file from the top of the repository; nil if it lies outside.
  package func inside(_ file: URL) -> String? {
    let top: URL =
      repository.workingDirectory.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath() } ?? top
    let folder = file.deletingLastPathComponent().resolvingSymlinksInPath()
    let names = folder.appendingPathComponent(file.lastPathComponent).resolvingSymlinksInPath()
      .pathComponents
    return names.starts(with: top.pathComponents)
      ? names.dropFirst(top.pathComponents.count).joined(separator: "/") : nil
  }

  /// Returns the path of a file that the user names from the current folder, or else from the source's
  /// directory. The result is relative to that directory.
  package func path(of name: String) throws -> String {
    let relative: (URL) -> String? = { inside($0).flatMap(repository.directory.relative) }
    guard
      let path = relative(URL(fileURLWithPath: name))
        ?? (name.hasPrefix("/") ? nil : relative(top.appendingPathComponent(name)))
    else { throw OperationError(.unknown, "'\(name)' is not in the repository \(top.path)") }
    return path
  }

  package enum Absence { case isError, isEmpty }

  package func read(_ name: String, absence: Absence = .isError) throws -> EditableFile {
    let path = try path(of: name)
    let url = top.appendingPathComponent(path)
    let exists = FileManager.default.fileExists(atPath: url.path)
    guard exists || absence == .isEmpty else {
      throw OperationError(.unknown, "the file '\(name)' does not exist")
    }
    guard let data = exists ? FileManager.default.contents(atPath: url.path) : Data() else {
      throw OperationError(.unknown, "'\(name)' can't be read")
    }
    return try EditableFile(path, bytes: [UInt8](data), settings: settings)
  }

  /// Replaces a file at once.
  package func write(_ bytes: [UInt8], to path: String) throws {
    let url = top.appendingPathComponent(path)
    do {
      try FileManager.default.createDirectory(
        at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(bytes).write(to: url, options: .atomic)
    } catch {
      throw OperationError(.unknown, "can't write '\(path)': \(error.localizedDescription)")
    }
  }

  /// Returns the files that have a text, with their bytes.
  package func files(with mark: String) throws -> [(path: String, bytes: [UInt8])] {
    try tree.files.filter { $0.kind == .file && $0.byteCount <= CompilerLimits.fileBytes }
      .compactMap { file in
        let data = Data(try file.bytes())
        return data.range(of: Data(mark.utf8)) != nil ? (file.path, [UInt8](data)) : nil
      }
  }
}

extension SecretOpener {
  /// Opens the secret of a leaf, wherever it was sealed.
  package mutating func open(_ leaf: EditableFile.Leaf, of file: EditableFile) async throws
    -> Plaintext
  {
    let place = "'\(leaf.name)' in \(file.path)"
    guard let secret = leaf.secret else {
      throw OperationError(.refused, "\(place) is not a secret, or is corrupt")
    }
    do {
      return try await open(secret).value
    } catch let failure as SecretFailure {
      throw OperationError(
        failure.kind == .unavailable ? .unknown : .refused,
        TerminalText.line("\(place): \(failure)"))
    }
  }
}
