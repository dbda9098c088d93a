import Compiler
package import ConfigModel
import Foundation

extension ImportedRepository {
  /// Reads the output of `consul kv export`. Consul's keys get a leading slash.
  package init(consulExport bytes: [UInt8], below prefix: ConfigPath) throws {
    struct Entry: Decodable {
      var key: String
      var value: Value
    }
    /// A value may be null, but not missing.
    struct Value: Decodable {
      var bytes: [UInt8]
      init(from decoder: any Decoder) throws { bytes = Array(try Data?(from: decoder) ?? Data()) }
    }
    guard let entries = try? JSONDecoder().decode([Entry].self, from: Data(bytes)) else {
      throw ImportError(
        description:
          "the file is not from 'consul kv export': a list in JSON, with 'key' and 'value' in base64. "
          + "For .env and .properties files name their folder; 'snapshot restore' takes a backup of etcd"
      )
    }
    // Consul marks a folder by an empty key with a slash at its end.
    let items = entries.filter { !$0.key.hasSuffix("/") || !$0.value.bytes.isEmpty }
      .map { (key: Array("/\($0.key)".utf8), value: $0.value.bytes) }
    guard Set(items.map(\.key)).count == items.count else {
      throw ImportError(description: "the export has a key twice")
    }
    self.init(items, below: prefix.isBare ? ConfigPath(key: "/" + prefix.text) : prefix)
  }

  /// Copies the `.env` and `.properties` files of a folder, with their comments. Their keys lie below `prefix`.
  package init(folder: String, below prefix: ConfigPath) throws {
    self.init(prefix: prefix.isBare ? ConfigPath(key: "/" + prefix.text) : prefix)
    let folder = URL(fileURLWithPath: folder).resolvingSymlinksInPath().path
    var syntaxes: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: folder).sorted() {
      var names = ConfigPath.segments(of: path)
      let name = names.removeLast()
      guard !names.contains(where: { $0.hasPrefix(".") }) else { continue }
      let kind =
        try FileManager.default.attributesOfItem(atPath: folder + "/" + path)[.type]
        as? FileAttributeType
      guard let (stem, syntax) = ImportedRepository.published(name) else {
        if kind == .typeSymbolicLink, FileManager.default.fileExists(atPath: "\(folder)/\(path)/.")
        {
          omissions.append(Omission(path, because: "it is a link to a folder"))
        }
        continue
      }
      let file = ExactText((names + ["\(stem).\(syntax)"]).joined(separator: "/"))
      if stem.hasPrefix(".")
        || ["example", "sample", "bak", "swp", "~"].contains(where: name.hasSuffix)
      {
        omissions.append(
          Omission(path, because: "its name is that of a hidden file, a sample or a backup"))
      } else if kind != .typeRegular {
        omissions.append(Omission(path, because: "it is no plain file"))
      } else if files[file] != nil {
        omissions.append(Omission(path, because: "another file is \(file) already"))
      } else {
        files[file] = Array(try Data(contentsOf: URL(fileURLWithPath: folder + "/" + path)))
        syntaxes.insert(syntax)
      }
    }
    rules = syntaxes.sorted().map { "{match: \"**/*.\($0)\", syntax: \($0)}" }
  }

  /// Returns the name under which a file is published; nil for other kinds of files.
  private static func published(_ name: String) -> (stem: String, syntax: String)? {
    if name == ".env" { return ("_", "env") }
    if name.hasPrefix(".env."), name.count > 5 { return (String(name.dropFirst(5)), "env") }

    return ["env", "properties"].first { ConfigPath.name(name, endsIn: "." + $0) }.map {
      (ConfigPath.stem(of: name), $0)
    }
  }
}
