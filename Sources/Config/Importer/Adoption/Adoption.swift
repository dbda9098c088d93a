import Compiler
package import ConfigModel
import Foundation

/// The settings with which a repository of another tool compiles as it is.
package struct Adoption: Sendable {
  /// An entry of `compose`.
  struct Entry: Sendable {
    var key: String
    var files: [String]
    var merge: String?
    var rows: [[String: [String]]] = []
  }

  /// The name of the tool.
  package let layout: String
  /// The file that shows the layout, and selects this adoption among others.
  package var origin: String = ""
  /// The differences from that tool, and the work that is left.
  package var notes: [String] = []
  /// Releases that are left out, because they follow another branch or tag.
  package var pinned: [String] = []
  var root: String = ""
  var prefix: String = ""
  var keepsNulls: Bool = false
  var entries: [Entry] = []
  /// The rules under `files` in YAML, without the last one, which ignores the rest.
  var rules: [String] = []

  /// Returns each way in which the tree can be adopted; none if it has no known layout.
  package static func candidates(in tree: SourceTree, on branch: String? = nil) -> [Adoption] {
    var survey = Survey(of: tree)
    survey.branch = branch
    let found: [Adoption] =
      ConsulLayout.configured(in: survey) + HieraLayout.adoptions(of: survey)
      + [HelmLayout.adoption(of: survey)].compactMap(\.self) + SpringLayout.adoptions(of: survey)
    return found.isEmpty ? [ConsulLayout.guessed(from: survey)].compactMap(\.self) : found
  }

  /// Returns the syntax errors in the settings of Hiera and git2consul, which hide their layouts.
  package static func syntaxErrors(in tree: SourceTree) -> [Diagnostic] {
    let survey = Survey(of: tree)
    return survey.paths.filter { path in
      ["hiera.yaml", "git2consul.json"].contains(path.fileName)
        || path.hasSuffix(".json")
          && survey.text(at: path, mentioning: "\"repos\"")?.contains("\"branches\"") == true
    }.compactMap(tree.file).flatMap(syntaxErrorsOfDocuments)
  }

  /// Returns the text of configsync.yaml.
  ///
  /// - Parameter name: the name and the default prefix of a source in a subdirectory.
  package func settings(name: String?) -> String {
    func list(_ items: [String]) -> String {
      "[" + items.map(Quoting.yamlWord).joined(separator: ", ") + "]"
    }
    var lines: [String] = ["apiVersion: configsync/v1"]
    let prefix: String = prefix.isEmpty ? name ?? "" : prefix
    if let name { lines.append("name: \(Quoting.yamlWord(name))") }
    if !root.isEmpty { lines.append("root: \(Quoting.yamlWord(root))") }
    if !prefix.isEmpty { lines.append("prefix: \(Quoting.double("/\(prefix)/"))") }
    lines += ["schemas: enforce", "formats: enforce"]
    if keepsNulls { lines.append("nulls: keep") }
    if !entries.isEmpty { lines.append("compose:") }
    for entry in entries {
      lines.append("  - key: \(Quoting.yamlWord(entry.key))")
      if let merge: String = entry.merge { lines.append("    merge: \(merge)") }
      if entry.merge == "hiera" { lines.append("    interpolation: literal") }
      lines +=
        list(entry.files).count < 100
        ? ["    files: \(list(entry.files))"]
        : ["    files:"] + entry.files.map { "      - \(Quoting.double($0))" }
      if !entry.rows.isEmpty { lines.append("    for:") }
      for row in entry.rows {
        let fields: [String] = row.sorted { $0.key < $1.key }.map {
          "\($0): \($1.count == 1 ? Quoting.yamlWord($1[0]) : list($1))"
        }
        lines.append("      - {\(fields.joined(separator: ", "))}")
      }
    }
    lines += ["files:"] + (rules + [#"{match: "**", ignore: true}"#]).map { "  - \($0)" }
    return lines.joined(separator: "\n") + "\n"
  }

  /// Keeps a file from being published, whatever the other rules are.
  package mutating func ignore(_ path: String) {
    rules.insert(Self.rule(for: path, "ignore: true"), at: 0)
  }

  /// Returns the files that may hold configuration, for a repository without a known layout.
  package static func dataFiles(in tree: SourceTree) -> [String] {
    Survey(of: tree).paths.filter { path in
      (path.isYAMLPath || [".json", ".toml", ".properties", ".ini"].contains(path.fileExtension))
        && path.fileName != "Chart.yaml"
    }
  }

  static func rule(for pattern: String, _ setting: String) -> String {
    "{match: \(Quoting.double(pattern)), \(setting)}"
  }

  /// Adds a note that names the first of some items, unless there are none.
  mutating func note(_ text: String, listing items: [String]) {
    guard !items.isEmpty else { return }
    notes.append(
      "\(text): " + shortList(of: items, limit: 3))
  }
}

/// The files of a tree in which a layout is recognized.
struct Survey {

  /// The largest file that is searched for a word.
  private static let searchedBytes: Int = 1 << 20

  let tree: SourceTree
  var branch: String?
  /// Sorted, without hidden files and those in skipped directories.
  let paths: [String]

  init(of tree: SourceTree) {
    self.tree = tree
    paths = tree.files.filter { $0.kind != .submodule }.map(\.path).filter { path in
      !ConfigPath.segments(of: path).contains {
        $0.hasPrefix(".") || LayerNames.skippedDirectories.contains($0)
      }
    }
  }

  func has(_ path: String) -> Bool { tree.file(at: path) != nil }

  func documents(at path: String) -> [ConfigValue] { tree.file(at: path).map(readDocuments) ?? [] }

  /// Returns the text of a file if it has a word; nil otherwise, or if it can't be read.
  func text(at path: String, mentioning word: String) -> String? {
    guard let file = tree.file(at: path), file.byteCount <= Survey.searchedBytes,
      let bytes = try? file.bytes(), Data(bytes).range(of: Data(word.utf8)) != nil
    else { return nil }
    return String(decoding: bytes, as: UTF8.self)
  }
}

extension String {
  /// The path up to and including its last slash.
  var directoryPart: String { String(dropLast(fileName.count)) }
  var fileName: String { ConfigPath.segments(of: self).last ?? self }
  var fileExtension: String { String(fileName.dropFirst(ConfigPath.stem(of: fileName).count)) }
  var isYAMLPath: Bool { hasSuffix(".yaml") || hasSuffix(".yml") }

  /// The relative path without `.`, `..` and empty segments.
  var normalizedPath: String {
    split(separator: "/").reduce(into: [Substring]()) { parts, part in
      if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(part) }
    }.joined(separator: "/")
  }
}
