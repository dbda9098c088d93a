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

  package func hasKeyFile(_ keyFile: String) -> Bool {
    FileManager.default.fileExists(atPath: top.appendingPathComponent(keyFile).path)
  }

  /// Returns true for the default public key file, and for those that `sealTo` names.
  package func usesKeyFile(_ keyFile: String) -> Bool {
    keyFile == KeyFile.publicName || settings.namedKeyFiles.contains(keyFile)
  }

  /// Returns the path of the public key file that a flag names; the default for nil.
  ///
  /// - Parameter name: a path relative to configsync.yaml, as in `sealTo`, or an absolute one.
  package func keyFile(named name: String?) throws -> String {
    guard let name else { return KeyFile.publicName }
    let url: URL =
      name.hasPrefix("/") ? URL(fileURLWithPath: name) : top.appendingPathComponent(name)
    // The error doesn't quote the name, which may be a pasted key.
    guard let path = inside(url).flatMap(repository.directory.relative),
      let keyFile = Settings.keyFilePath(from: name.hasPrefix("/") ? path : name)
    else {
      throw OperationError(
        .unknown,
        "a public key file must be a .pub file in the repository, such as staging.pub, "
          + "with a path relative to configsync.yaml")
    }
    return keyFile
  }

  /// Returns the keys to which the values in a configuration file are sealed.
  ///
  /// - Parameter path: the path relative to configsync.yaml.
  package func publicKeys(for path: String) throws -> [PublicSealingKey] {
    try publicKeys(in: settings.keyFile(for: path))
  }

  /// Returns the keys in a public key file. A missing file is an error: no other stands in for it.
  package func publicKeys(in keyFile: String = KeyFile.publicName) throws -> [PublicSealingKey] {
    guard hasKeyFile(keyFile) else { throw settings.absence(ofKeyFile: keyFile) }
    let text: String = try PrivateFile.read(top.appendingPathComponent(keyFile).path)
    return try KeyFile.publicKeys(in: text, named: keyFile)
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

extension Settings {
  /// Returns the keys to which the values in a file of a tree are sealed.
  package func publicKeys(for path: String, in tree: SourceTree) throws -> [PublicSealingKey] {
    let name: String = keyFile(for: path)
    guard let file: SourceTree.File = tree.file(at: name) else { throw absence(ofKeyFile: name) }
    return try KeyFile.publicKeys(in: String(decoding: file.bytes(), as: UTF8.self), named: name)
  }

  fileprivate func absence(ofKeyFile keyFile: String) -> OperationError {
    let hint: String = "create it with '\(SealMismatch.command("keygen", for: keyFile))'"
    guard keyFile == KeyFile.publicName else {
      return OperationError(
        .unknown,
        "the repository has no \(keyFile), which 'sealTo' names in configsync.yaml: \(hint)")
    }
    guard namedKeyFiles.isEmpty else {
      // No reconciler would have a new key.
      return OperationError(
        .unknown,
        "no rule with 'sealTo' matches this file, and the repository has no \(keyFile). Seal the value in each "
          + "environment's own file. If they share it, combine their keys: "
          + "cat \(namedKeyFiles.map(Quoting.shell).joined(separator: " ")) > \(keyFile)")
    }
    return OperationError(
      .unknown,
      "the repository has no \(keyFile): \(hint). For a source in a subdirectory, pass --path instead"
    )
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
