import Compiler
package import ConfigModel
import Foundation

extension ImportedRepository {
  /// Reads the output of `consul kv export`. Consul's keys get a leading slash.
  package init(consulExport bytes: [UInt8], below prefix: ConfigPath) throws {
    struct Entry: Decodable {
      var key: String
      var value: Data?
    }
    guard let entries = try? JSONDecoder().decode([Entry].self, from: Data(bytes)) else {
      throw ImportError(
        description:
          "the file is not from 'consul kv export': a list in JSON, with 'key' and 'value' in base64"
      )
    }
    // Consul marks a folder by an empty key with a slash at its end.
    let items = entries.filter { !$0.key.hasSuffix("/") || $0.value?.isEmpty == false }
      .map { (key: Array("/\($0.key)".utf8), value: Array($0.value ?? Data())) }
    guard Set(items.map(\.key)).count == items.count else {
      throw ImportError(description: "the export has a key twice")
    }
    self.init(items, below: prefix.isBare ? ConfigPath(key: "/" + prefix.text) : prefix)
  }

  /// Copies the `.env` and `.properties` files of a folder, with their comments. Their keys lie below `prefix`.
  package init(folder: String, below prefix: ConfigPath) throws {
    self.init(prefix: prefix.isBare ? ConfigPath(key: "/" + prefix.text) : prefix)
    var syntaxes: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: folder).sorted() {
      var names = ConfigPath.segments(of: path)
      guard let (stem, syntax) = ImportedRepository.published(names.removeLast()),
        !names.contains(where: { $0.hasPrefix(".") })
      else { continue }
      let facts = try FileManager.default.attributesOfItem(atPath: folder + "/" + path)
      let file = ExactText((names + ["\(stem).\(syntax)"]).joined(separator: "/"))
      if facts[.type] as? FileAttributeType != .typeRegular {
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

  /// Returns the name under which a file is published, which can't begin with a dot; nil for other kinds of files.
  private static func published(_ name: String) -> (stem: String, syntax: String)? {
    if name == ".env" { return ("_", "env") }
    if name.hasPrefix(".env."), name.count > 5 { return (String(name.dropFirst(5)), "env") }
    guard !name.hasPrefix(".") else { return nil }
    return ["env", "properties"].first { ConfigPath.name(name, endsIn: "." + $0) }.map {
      (ConfigPath.stem(of: name), $0)
    }
  }
}
