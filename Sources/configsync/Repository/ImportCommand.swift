import ArgumentParser
import Compiler
import ConfigSyncClient
import Foundation
import GitSource
import HostSystem
import Importer
import RecordModel

struct ImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import",
    abstract: "Create a repository from etcd keys, Consul keys or files.",
    discussion: """
      The repository publishes the same keys and values, so its first plan changes no keys. \
      Nothing is committed.

      Exits with 1 if anything was skipped or nothing could be imported.

      Examples:
        configsync import --from http://127.0.0.1:2379 --prefix /shop/ shop-config
        consul kv export shop/ | configsync import --from - shop-config
        configsync import --from ./app --include application.yml shop-config
      """)

  /// Number of keys or files that a list names. JSON has all.
  private static let mostNames = 20

  @Option(
    help: """
      Endpoints, the output of 'consul kv export', a configuration file, a directory with .env and \
      .properties files, or '-' for standard input.
      """)
  var from: String

  @Option(help: "The format of a single file or pipe, if it can't be inferred from the name.")
  var syntax: Syntax?

  @Option(
    help: "A path in the --from directory to import even if it would be skipped. Repeatable.")
  var include: [String] = []

  @Option(
    name: [.long, .customShort("p")],
    help: "The key prefix to import. '/' matches only keys with a leading slash.")
  var prefix = "/"

  @Option(help: "The source's name in the store.")
  var source = "default"

  @Option(help: "A ciphertext format that services decrypt themselves, such as spring. Repeatable.")
  var allowCiphertext: [String] = []

  @Argument(help: "The repository directory. It must be empty or not exist.")
  var directory: String

  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  enum Syntax: String, ExpressibleByArgument, CaseIterable {
    case env, properties, ini, yaml, json, toml
  }

  private struct Answer: Encodable {
    var keys: Int
    var leftOut: [ImportedRepository.Omission]
    /// Keys whose names or values suggest a secret.
    var suspected: [String] = []
    /// Files and directories that were not candidates. They don't affect the exit code.
    var skipped: [ImportedRepository.Omission]
    /// Lines whose values may differ from what the application read.
    var warnings: [String] = []
  }

  func validate() throws {
    guard !prefix.isEmpty, !directory.isEmpty else {
      throw ValidationError("--prefix and the directory must not be empty")
    }
    let formats: [String] = CiphertextFormat.allCases.map(\.rawValue)
    guard allowCiphertext.allSatisfy(formats.contains) else {
      throw ValidationError("--allow-ciphertext must be one of \(formats.joined(separator: ", "))")
    }
    guard !from.isEmpty else { throw ValidationError("--from must not be empty") }
    guard include.isEmpty || origin == .directory else {
      throw ValidationError("--include requires --from to be a directory")
    }
    guard syntax == nil || origin == .file else {
      throw ValidationError("--syntax requires --from to be a single file or pipe")
    }
    // A folder that can't be listed is missing, or fails when it is written.
    guard
      ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).allSatisfy({
        $0 == ".git"
      })
    else {
      throw ValidationError("'\(directory)' is not empty")
    }
  }

  func run() async throws {
    do {
      var imported = try await read()
      imported.allowedCiphertext = allowCiphertext
      var answer: Answer = Answer(keys: 0, leftOut: imported.omissions, skipped: imported.skipped)
      guard imported.tree(name: source).hasFiles(below: "config/") else {
        try form.show(answer) { listExclusions(of: answer) }
        throw CommandFailure(.no, "'\(from)' has nothing to import for the prefix \(prefix)")
      }
      let compilation: Compilation = imported.compiled(name: source)
      guard let keys = compilation.keySpace else {
        let errors: [Diagnostic] = compilation.diagnostics.filter { $0.severity == .error }
        for error in errors.prefix(ImportCommand.mostNames) {
          printError(printableLine(imported.summary(of: error)))
        }
        if errors.contains(where: { $0.code == .envSyntax }) {
          printError(
            "hint: in a value, $ starts a variable. Write $$ for a dollar sign, or use "
              + "single quotes")
        }
        if errors.contains(where: { $0.code == .secretCiphertext }) {
          printError("hint: if the service decrypts these values, add --allow-ciphertext FORMAT")
        }
        throw CommandFailure(.no, "the repository would be invalid; nothing was written")
      }
      try imported.verify(keys)
      try write(imported.tree(name: source))
      answer.keys = keys.count
      answer.suspected = keys.items
        .filter { ImportedRepository.mayBeSecret($0.key, $0.value.value) }.map(\.key.text)
      answer.warnings = compilation.diagnostics.filter { $0.severity == .warning }
        .map(imported.summary)
      try show(answer)
    } catch let error as ImportError {
      throw CommandFailure(.no, printableLine(error.description))
    } catch let error as CocoaError {
      throw CommandFailure(
        .unknown, "'\(error.filePath ?? directory)': \(error.localizedDescription)")
    }
  }

  private enum Origin { case directory, file, store }

  private var origin: Origin {
    guard from != "-" else { return .file }
    guard let status = FileStatus(resolving: from) else {
      return from.contains(":") ? .store : .file
    }
    return status.kind == .directory ? .directory : .file
  }

  private func read() async throws -> ImportedRepository {
    let folder = prefix == "/" ? ConfigPath.root : ConfigPath(key: prefix).folder
    return switch origin {
    case .directory: try ImportedRepository(folder: from, including: include, below: folder)
    case .file: try ImportedRepository(file: from, syntax: syntax?.rawValue, below: folder)
    case .store: try await readStore(below: folder)
    }
  }

  private func readStore(below folder: ConfigPath) async throws -> ImportedRepository {
    var store = cluster
    store.endpoints = from
    let range: ClientRange = .prefix(Array(folder.inside.utf8))
    let found: [ClientItem]? = try await store.withReadingClient { client in
      let count: Int64 = try await client.range(range, limit: 1, secrets: .marked).count
      guard count <= ImportLimits.keys else { return nil }
      return try await client.range(range, secrets: .marked).items
    }
    guard let found else { throw ImportError.limit("the prefix", "\(ImportLimits.keys) keys") }
    let items: [ClientItem] = found.filter { !ReservedKeys.contains($0.key) }
    let isLasting = { (item: ClientItem) in item.lease == 0 && item.secrecy == .plain }
    var imported = ImportedRepository(
      items.filter(isLasting).map { ($0.key, $0.value) }, below: folder)
    for item in items where !isLasting(item) {
      let reason =
        item.lease == 0
        ? "it is encrypted: add it with 'configsync secret seal'" : "it is attached to a lease"
      imported.omissions.append(.init(String(decoding: item.key, as: UTF8.self), because: reason))
    }
    return imported
  }

  private func write(_ tree: SourceTree) throws {
    let root = URL(fileURLWithPath: directory)
    // The values may be passwords.
    umask(0o077)
    for file in tree.files {
      let url = root.appendingPathComponent(file.path)
      try FileManager.default.createDirectory(
        at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(file.bytes()).write(to: url, options: .withoutOverwriting)
    }
    try GitRepository.create(at: root.path)
  }

  private func show(_ answer: Answer) throws {
    try form.show(answer) {
      print("imported \(counted(answer.keys, "key")) into \(directory)")
      listExclusions(of: answer)
      list("check these lines", answer.warnings)
      list(
        "these may be secrets: seal them with 'configsync secret seal' before the first commit",
        answer.suspected)
      print("\nTo catch wrong types in later changes, see 'configsync schema --help'.")
      print(
        "Next: review the files, commit them, and run 'configsync plan --repo \(directory) "
          + "--source \(source)'"
      )
    }
    if !answer.leftOut.isEmpty { throw CommandFailure(.no, "") }
  }

  private func listExclusions(of answer: Answer) {
    list("excluded", answer.leftOut.map { "\($0.name): \($0.reason)" })
    list("skipped", answer.skipped.map { "\($0.name): \($0.reason)" })
    if origin == .directory, !(answer.leftOut + answer.skipped).isEmpty {
      printError("\nhint: --include PATH imports a file or directory that is excluded by its name")
    }
  }

  private func list(_ title: String, _ lines: [String]) {
    guard !lines.isEmpty else { return }
    printError("\n\(title):")
    for line in lines.prefix(ImportCommand.mostNames) { printError("  " + printableLine(line)) }
    if lines.count > ImportCommand.mostNames {
      printError("  and \(lines.count - ImportCommand.mostNames) more: use -o json to list all")
    }
  }
}
