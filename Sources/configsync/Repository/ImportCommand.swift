import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Foundation
import GitSource
import Importer

struct ImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import",
    abstract: "Write a repository from the keys of etcd or Consul, or from files.",
    discussion: """
      The repository publishes the same keys and values, so its first plan changes no key. Nothing is committed.

      Exit code 1: something was left out, or nothing could be imported.

      Example:
        configsync import --from http://127.0.0.1:2379 --prefix /shop/ shop-config
      """)

  /// Number of keys or files that a list names. JSON has all.
  private static let mostNames = 20

  @Option(
    help: "Endpoints, a file of 'consul kv export', or a folder with .env and .properties files.")
  var from: String

  @Option(
    name: [.long, .customShort("p")],
    help: "The folder of the keys. '/' takes only keys with a leading slash.")
  var prefix = "/"

  @Option(help: "The source's name in the store.")
  var source = "default"

  @Argument(help: "The folder of the repository. It must be empty or missing.")
  var directory: String

  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  private struct Answer: Encodable {
    var keys: Int
    var leftOut: [ImportedRepository.Omission]
    /// Keys whose names or values suggest a secret.
    var suspected: [String]
  }

  func validate() throws {
    guard !prefix.isEmpty, !directory.isEmpty else {
      throw ValidationError("neither --prefix nor the folder may be empty")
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
      let imported = try await read()
      let tree = imported.tree(name: source)
      guard tree.hasFiles(below: "config/") else {
        try form.show(Answer(keys: 0, leftOut: imported.omissions, suspected: [])) {
          list("left out", imported.omissions.map { "\($0.name): \($0.reason)" })
        }
        throw CommandFailure(.no, "'\(from)' has nothing to import for the prefix \(prefix)")
      }
      let compilation = compile(tree)
      guard let keys = compilation.keySpace else {
        // The message and the line of a finding may quote a password.
        for finding in compilation.diagnostics.prefix(ImportCommand.mostNames) {
          let place = "\(finding.span.file):\(finding.span.start.line)"
          printError(
            printableLine(
              "\(place): \(finding.code.rawValue), which diagnostics.md of the manual explains"))
        }
        if compilation.diagnostics.contains(where: { $0.code == .envSyntax }) {
          printError(
            "hint: _.env is your .env. In a value, $ begins a variable, and $$ is a dollar")
        }
        throw CommandFailure(.no, "the repository would be invalid; nothing is written")
      }
      try imported.verify(keys)
      try write(tree)
      let suspected = keys.items.filter { ImportedRepository.mayBeSecret($0.key, $0.value.value) }
        .map(\.key.text)
      try show(Answer(keys: keys.count, leftOut: imported.omissions, suspected: suspected))
    } catch let error as ImportError {
      throw CommandFailure(.no, printableLine(error.description))
    } catch let error as CocoaError {
      throw CommandFailure(
        .unknown, "'\(error.filePath ?? directory)': \(error.localizedDescription)")
    }
  }

  private func read() async throws -> ImportedRepository {
    let folder = prefix == "/" ? ConfigPath.root : ConfigPath(key: prefix).folder
    var isFolder: ObjCBool = false
    if FileManager.default.fileExists(atPath: from, isDirectory: &isFolder) || !from.contains(":") {
      if isFolder.boolValue { return try ImportedRepository(folder: from, below: folder) }
      return try ImportedRepository(
        consulExport: Array(Data(contentsOf: URL(fileURLWithPath: from))), below: folder)
    }
    var store = cluster
    store.endpoints = from
    let items = try await store.withReadingClient {
      try await $0.range(.prefix(Array(folder.inside.utf8)), secrets: .marked)
    }
    .items.filter { !$0.key.starts(with: ReservedKeys.prefix.utf8) }
    let isLasting = { (item: ClientItem) in item.lease == 0 && item.secrecy == .plain }
    var imported = ImportedRepository(
      items.filter(isLasting).map { ($0.key, $0.value) }, below: folder)
    for item in items where !isLasting(item) {
      let reason =
        item.lease == 0
        ? "it is encrypted: add it by 'configsync secret seal'" : "it ends with a lease"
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
      list("left out", answer.leftOut.map { "\($0.name): \($0.reason)" })
      list(
        "these may be secrets: seal them by 'configsync secret seal' before the first commit",
        answer.suspected)
      print(
        "\nNext: read the files, commit them, and run 'configsync plan --repo \(directory) --source \(source)'"
      )
    }
    if !answer.leftOut.isEmpty { throw CommandFailure(.no, "") }
  }

  private func list(_ title: String, _ lines: [String]) {
    guard !lines.isEmpty else { return }
    printError("\n\(title):")
    for line in lines.prefix(ImportCommand.mostNames) { printError("  " + printableLine(line)) }
    if lines.count > ImportCommand.mostNames {
      printError("  and \(lines.count - ImportCommand.mostNames) more: -o json lists all")
    }
  }
}
