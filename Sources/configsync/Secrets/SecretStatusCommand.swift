import ArgumentParser
import Checkout
import Compiler
import GitSource
import HostSystem
import RecordModel
import Sealing

struct SecretStatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "List the secrets that a repository publishes, without their values.",
    discussion: """
      With --secret-key, also verifies that each secret can be decrypted, for example to test the \
      recovery key.

      Exits with 1 if the configuration is invalid, or if a value can't be decrypted or is sealed \
      to keys other than those in its file's public key file.

      Example:
        configsync secret status
      """)

  private struct Row: Encodable {
    var file: String
    var line: Int
    /// `sealed`, `sops`, or the reference of `!from`.
    var kind: String
    /// The keys of the store that have the secret.
    var keys: [String] = []
    var problem: String?
  }

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions
  @OptionGroup var form: OutputOptions

  func run() async throws {
    let opened: GitRepository = try repository.openNearest()
    let folder = try SealingFolder(opened)
    let compilation = compileValues(folder.tree)
    guard let keySpace = compilation.keySpace else {
      printError(render(compilation, of: folder.tree, in: opened.directory, .plain))
      throw CommandFailure(.no, "the configuration is invalid")
    }
    var opener = keys.secretKey.isEmpty ? nil : SecretOpener(try keys.settings())
    let keyFiles = PublicKeyFiles(in: folder.tree, settings: folder.settings)
    var found: [SecretScalar.Part: Row] = [:]
    for (key, item) in keySpace.items {
      for (secret, span) in item.secret?.value.secrets ?? [] {
        let use = SecretScalar.Part.secret(secret, span)
        if found[use] == nil {
          found[use] = try await row(
            of: secret, at: span, in: folder, keyFiles: keyFiles, opener: &opener)
        }
        found[use]?.keys.append(key.text)
      }
    }
    let rows = found.values.sorted {
      ($0.file, $0.line, $0.keys.joined(), $0.kind) < ($1.file, $1.line, $1.keys.joined(), $1.kind)
    }
    let problems = rows.count { $0.problem != nil }
    try form.show(["secrets": rows]) {
      printTable(
        rows.map {
          ["\($0.file):\($0.line)", $0.kind, $0.keys.joined(separator: ", ")].map(printableLine)
        })
      for row in rows {
        if let problem = row.problem { print(printableLine("\(row.file):\(row.line): \(problem)")) }
      }
      print("\(counted(rows.count, "secret")), \(counted(problems, "problem"))")
    }
    if problems > 0 { throw CommandFailure(.no, "") }
  }

  private func row(
    of secret: Secret, at span: SourceSpan, in folder: SealingFolder, keyFiles: PublicKeyFiles,
    opener: inout SecretOpener?
  ) async throws -> Row {
    var row = Row(file: span.file, line: span.start.line, kind: secret.written)
    switch secret {
    case .external:
      if SecretPath.isKeyOrToken(row.kind) {
        row.kind = "(not shown: it looks like a key or token)"
      }
      return row
    case .sops: row.kind = "sops"
    case .sealed(let value):
      row.kind = "sealed"
      let recipients = try folder.publicKeys(for: span.file)
      if let mismatch = keyFiles.mismatch(of: value, in: span.file, expecting: recipients) {
        row.problem = "\(mismatch.message): \(mismatch.hint)"
      }
    }
    do { _ = try await opener?.open(secret) } catch { row.problem = "\(error)" }
    return row
  }
}
