import Compiler
import Foundation
import HostSystem
import KeyServices
import RecordModel
package import Sealing

/// A request to create the key pairs for one public key file. No other file in the repository changes.
package struct KeyGeneration {
  /// The path of the public key file, from `SealingFolder.keyFile(named:)`.
  package var keyFile: String
  /// The file to create for the reconciler's private key, outside the repository.
  package var privateKeyFile: String
  /// The file to create for the recovery private key; nil to generate none.
  package var recoveryKeyFile: String?
  /// The public keys of existing recovery keys, which the caller has validated.
  package var recoveryKeys: [String] = []
  package var algorithm: SealingAlgorithm = .x25519
  /// True if an existing public key file may be overwritten.
  package var replacesKeys: Bool = false

  package init(keyFile: String, privateKeyFile: String, recoveryKeyFile: String?) {
    self.keyFile = keyFile
    self.privateKeyFile = privateKeyFile
    self.recoveryKeyFile = recoveryKeyFile
  }

  /// Writes the private keys and then the public key file.
  ///
  /// - Parameters:
  ///   - ignore: receives the path of each private key, to keep it out of any enclosing repository.
  ///   - report: receives a line of output for each file.
  /// - Throws: `OperationError` if a file exists or can't be created.
  package func run(in clone: SealingFolder, ignore: (String) -> Void, report: (String) -> Void)
    throws
  {
    guard replacesKeys || !clone.hasKeyFile(keyFile) else {
      throw OperationError(
        .refused,
        "the repository already has keys in \(keyFile): use --replace to generate new ones")
    }
    var files: [(role: String, path: String)] = [("reconciler", privateKeyFile)]
    if let recoveryKeyFile { files.append(("recovery", recoveryKeyFile)) }
    for file in files { try checkCreatable(file.path, outside: clone) }
    let sharing: [String] = keyFilesThatShareKeys(in: clone)
    var lines: [String] = [
      "# 'configsync secret seal' encrypts to these public keys. Review every change to this file."
    ]
    for (role, path) in files {
      let key = try PrivateSealingKey(algorithm)
      let name = "\(role) key \(PublicSealingKey.name(of: key.publicKey.id))"
      let head =
        "# \(name) of repository '\(clone.settings.name)'\n# public key: \(key.publicKey)\n"
      try PrivateFile.create(path, Array(head.utf8) + key.text.exposed + "\n".utf8)
      ignore(path)
      lines.append("\(key.publicKey)  # \(name)")
      report("wrote the \(name) to \(path)")
    }
    lines += recoveryKeys.map { "\($0)  # recovery key" }
    try clone.write(lines.flatMap { "\($0)\n".utf8 }, to: keyFile)
    report("wrote \(keyFile): \(nextStep(in: clone))")
    for other in sharing {
      report(
        "\(other) still has a replaced key: put the new keys of \(keyFile) in its place, and run "
          + "'\(SealMismatch.command("rotate", for: other))'")
    }
  }

  /// Returns the other key files with a key that is about to be replaced, as a file of combined keys has.
  private func keyFilesThatShareKeys(in clone: SealingFolder) -> [String] {
    // A missing or invalid file has no key.
    func keys(in file: String) -> [String] {
      (try? clone.publicKeys(in: file))?.map { "\($0)" } ?? []
    }
    let replaced = Set(keys(in: keyFile)).subtracting(recoveryKeys)
    return ([KeyFile.publicName] + clone.settings.namedKeyFiles).filter {
      $0 != keyFile && !replaced.isDisjoint(with: keys(in: $0))
    }
  }

  private func nextStep(in clone: SealingFolder) -> String {
    guard clone.usesKeyFile(keyFile) else {
      return
        "add a rule with 'sealTo: \(keyFile)' under 'files' in configsync.yaml, and commit both"
    }
    return replacesKeys
      ? "run '\(SealMismatch.command("rotate", for: keyFile))' with the previous key" : "commit it"
  }

  private func checkCreatable(_ path: String, outside clone: SealingFolder) throws {
    try SecretPath.checkCreatableKeyFile(path)
    let url = URL(fileURLWithPath: path)
    guard clone.inside(url) == nil else {
      throw OperationError(
        .refused,
        "\(SecretPath.display(path)) is in the repository, where the private key would get committed"
      )
    }
    guard FileManager.default.isWritableFile(atPath: url.deletingLastPathComponent().path) else {
      throw OperationError(
        .unknown, "the directory of \(SecretPath.display(path)) is missing, or is not writable")
    }
    guard !FileManager.default.fileExists(atPath: path) else {
      throw OperationError(.refused, "'\(path)' already exists, and a key is never overwritten")
    }
  }
}
