import ArgumentParser
import Checkout
import Compiler
import GitSource
import RecordModel
import Sealing

struct SecretRotateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rotate",
    abstract: "Reseal the values of a public key file to its current keys, in one commit.",
    discussion: """
      The plaintext values don't change, so the reconciler rewrites none of them and no watchers \
      are notified. Give the reconciler the new key before you push, and keep the previous key for \
      reverts.

      To give a secret a new value, use 'configsync secret seal KEY' instead.

      Values that were sealed to another public key file are resealed too, and listed. Review \
      them before you push: the new keys can decrypt them.

      Example:
        configsync secret keygen --replace --out ~/new.key --recovery-out ~/new-recovery.key
        configsync secret rotate --secret-key ~/acme.key
      """)

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions

  @Option(
    help: ArgumentHelp(
      "The public key file whose values to reseal, as 'sealTo' names it. Default: .configsync.pub.",
      valueName: "file"))
  var sealTo: String?

  @Flag(help: "Update the files without committing them.")
  var noCommit = false

  func run() async throws {
    let folder = try SealingFolder(repository.open())
    let keyFile = try folder.keyFile(named: sealTo)
    guard folder.usesKeyFile(keyFile) else {
      throw CommandFailure(.unknown, "no rule in configsync.yaml has 'sealTo: \(keyFile)'")
    }
    let recipients = try folder.publicKeys(in: keyFile)
    let keys = try keys.settings().privateKeys()
    guard !keys.isEmpty || (try? folder.files(with: SealedValue.mark).isEmpty) == true else {
      throw CommandFailure(
        .no,
        "resealing needs a private key: pass --secret-key FILE. To give a secret a new value, use 'configsync secret seal KEY'"
      )
    }
    let keyFiles = PublicKeyFiles(in: folder.tree, settings: folder.settings)
    let committed = noCommit ? nil : try await folder.repository.tree(at: "HEAD")
    var files: [(path: String, bytes: [UInt8])] = []
    var count = 0
    var moves: [String] = []
    for (path, bytes) in try folder.files(with: SealedValue.mark) {
      let ranges = SealedValue.ranges(in: bytes)
      guard !ranges.isEmpty, folder.settings.keyFile(for: path) == keyFile else { continue }
      // Git may check a file out with other line breaks.
      if let committed,
        try committed.file(at: path)?.bytes().filter({ $0 != 0x0d }) != bytes.filter({ $0 != 0x0d })
      {
        throw CommandFailure(
          .no, "\(path) has uncommitted changes: commit them first, or use --no-commit")
      }
      moves += foreignValues(at: ranges, in: bytes, of: path) {
        keyFiles.foreignKeyFile(of: $0, in: path, expecting: recipients)
      }
      var changed = bytes
      for range in ranges.reversed() {
        do {
          guard let value = SealedValue(String(decoding: bytes[range], as: UTF8.self)) else {
            throw SecretFailure(.invalid, "the sealed value is corrupt")
          }
          let again = try SealedValue(
            sealing: value.open(with: keys), as: value.type, for: value.binding, to: recipients)
          changed.replaceSubrange(range, with: again.text.utf8)
        } catch {
          throw CommandFailure(
            .no, "\(path):\(bytes.line(at: range.lowerBound)): \(error). Nothing was changed")
        }
      }
      files.append((path, changed))
      count += ranges.count
    }
    let scope = folder.settings.namedKeyFiles.isEmpty ? "" : " for \(keyFile)"
    guard count > 0 else { return print("the repository has no sealed values\(scope)") }
    for (path, bytes) in files { try folder.write(bytes, to: path) }
    for move in moves { print(move) }
    let names = recipients.map { PublicSealingKey.name(of: $0.id) }.joined(separator: ", ")
    print("resealed \(counted(count, "value")) in \(counted(files.count, "file")) to \(names)")
    guard !noCommit else { return }
    try await folder.repository.commit(
      files.map(\.path) + [keyFile], message: "Seal all secrets\(scope) again\n\nKeys: \(names)")
    print("committed \(try folder.repository.resolve().short)")
  }

  /// Returns a line of output for each value for which `origin` returns a public key file.
  private func foreignValues(
    at ranges: [Range<Int>], in bytes: [UInt8], of path: String, origin: (SealedValue) -> String?
  ) -> [String] {
    ranges.compactMap { range in
      SealedValue(String(decoding: bytes[range], as: UTF8.self)).flatMap(origin).map {
        printableLine("\(path):\(bytes.line(at: range.lowerBound)): was sealed to \($0)")
      }
    }
  }
}

extension [UInt8] {
  /// Returns the line of an offset, from 1.
  func line(at offset: Int) -> Int { self[..<offset].count { $0 == UInt8(ascii: "\n") } + 1 }
}
