import ArgumentParser
import Checkout
import Compiler
import Foundation
import GitSource
import Operations
import RecordModel
import Sidecar

struct BuildCommand: AsyncParsableCommand {
  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text, json, env
  }

  static let configuration = CommandConfiguration(
    commandName: "build", abstract: "Compile a configuration and print its keys.",
    discussion: """
      Examples:
        configsync build my-config --prefix /production/
        configsync build --explain /production/database/pool/size
        configsync build --explain config/base/api.yaml:3
      """)

  @OptionGroup var folder: FolderOptions
  @OptionGroup var cache: CacheOptions

  @Option(help: "A branch, tag, commit, revision or time. Default: the working tree.")
  var rev: String?

  @Option(name: [.long, .customShort("p")], help: "Only show keys with this prefix.")
  var prefix = ""

  @Option(
    help: ArgumentHelp(
      "Describe a key, or those at FILE:LINE: its layers, other environments, referring keys, schema and, with a cluster, instances.",
      valueName: "key"))
  var explain: String?

  @Flag(help: "Print each value's type in text output.")
  var types: Bool = false

  @Option(name: .shortAndLong, help: "text, json or env.")
  var output = Format.text

  @OptionGroup var color: ColorOptions
  @OptionGroup(title: "Cluster (for --explain)") var cluster: ClusterOptions

  func run() async throws {
    let (repository, cache) = (try folder.open(), try cache.makeCache())
    let judged = try await ProgressLine.counting(cache) {
      try await JudgedTree(at: repository.gitName(of: rev, in: cluster), of: repository, cache)
    }
    judged.noteMissingParent()
    let tree: SourceTree = judged.tree
    // The keys show what a mistake would do.
    let compilation: Compilation =
      judged.compilation.diagnostics.hasOnlyAddedMistakes
      ? compileValues(tree, cache: cache) : judged.compilation
    guard let keySpace = compilation.keySpace else {
      printError(
        render(compilation, of: tree, in: repository.directory, color.style(of: STDERR_FILENO)))
      throw CommandFailure(.no, "the configuration is invalid; nothing was built")
    }
    if let explain {
      return try await show(
        explanationOf: explain, in: tree, of: repository, compilation, cache: cache)
    }
    let selection: KeySelection = try await KeyArgument(prefix.isEmpty ? folder.file ?? "" : prefix)
      .selection(among: keySpace.items.lazy.map(\.key.text))
    let items = keySpace.items.filter { selection.contains($0.key.text.utf8) }
    switch output {
    case .text:
      for (path, item) in items {
        let type: String = types ? " (\(item.typeName))" : ""
        print("\(printableLine(path.text)) = \(printable(item.value))\(type)")
      }
    case .json:
      printKeys(items.map { ($0.key.text, $0.value.value, $0.value.typeName) })
    case .env:
      // A shell drops NUL bytes, too. Other bytes that are no text become U+FFFD.
      let plain = KeySpace(items.map { ($0.key, $0.value) }).omitting { _ in true }
      if !plain.omitted.isEmpty {
        warnOfOmittedSecrets(
          plain.omitted,
          advice:
            ". 'configsync render --repo . --prefix PREFIX --format env --secret-key FILE' opens them"
        )
      }
      let texts = plain.keys.items.map {
        (
          $0.key.text,
          Array(String(decoding: $0.value.value.filter { $0 != 0 }, as: UTF8.self).utf8)
        )
      }
      print(try Variables(texts, below: selection.prefix).script, terminator: "")
    }
  }
}
