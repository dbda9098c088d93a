import ConfigModel
import Synchronization

/// The files that Git passes through a filter at checkout, by the .gitattributes of the tree
/// (gitattributes(5)). A commit holds only a pointer or a ciphertext of them, which is no
/// configuration.
final class ConvertedFiles: Sendable {
  private struct Rule {
    var match: Glob
    /// The filter's name; nil for `-filter` and `!filter`, which switch it off.
    var filter: String?
  }

  /// Maximum size of a .gitattributes that is read, in bytes. Git has the same limit
  /// (CVE-2022-23521).
  private static let fileBytes = 100 << 20

  private let tree: SourceTree
  private struct Known {
    /// The rules of each folder's own .gitattributes, by the folder's path with a slash at its end.
    var rules: [String: [Rule]] = [:]
    /// The macros that set or switch off a filter. Git reads them in the top folder alone.
    var macros: [Substring: String?] = [:]
  }

  private let known = Mutex(Known())

  init(_ tree: SourceTree) { self.tree = tree }

  /// Returns the name of the filter through which Git would pass a file, or nil if there is none.
  ///
  /// - Complexity: O(*f* + *p*) in the folders above the file and the patterns of these folders.
  func filter(of path: String) -> String? {
    let path: String = (tree.enclosure?.prefix ?? "") + path
    return known.withLock { known in
      if known.rules[""] == nil { readRules(of: "", into: &known) }
      var folder = path.utf8[...]
      // Git's order: the innermost .gitattributes wins, and within it the last line that matches.
      while true {
        let end = folder.lastIndex(of: UInt8(ascii: "/"))
        let name = end.map { String(decoding: folder[...$0], as: UTF8.self) } ?? ""
        if known.rules[name] == nil { readRules(of: name, into: &known) }
        if let rules = known.rules[name], !rules.isEmpty {
          let inner = String(decoding: path.utf8.dropFirst(name.utf8.count), as: UTF8.self)
          if let rule = rules.last(where: { $0.match.matches(inner) }) { return rule.filter }
        }
        guard let end else { return nil }
        folder = folder[..<end]
      }
    }
  }

  /// - Parameter folder: a path from the repository root.
  private func attributes(in folder: String) -> SourceTree.File? {
    let path: String = folder + ".gitattributes"
    guard let enclosure = tree.enclosure else { return tree.file(at: path) }
    let depth: Int = enclosure.prefix.utf8.count
    guard folder.utf8.count >= depth else { return enclosure.attributes.first { $0.path == path } }
    return tree.file(at: String(decoding: path.utf8.dropFirst(depth), as: UTF8.self))
  }

  private func readRules(of folder: String, into known: inout Known) {
    known.rules[folder] = []
    guard let file = attributes(in: folder), file.kind == .file,
      file.byteCount <= ConvertedFiles.fileBytes,
      // An unreadable .gitattributes counts as empty. A repository that has lost it has most likely
      // lost the files beside it, too, and those are reported.
      let bytes = try? file.bytes()
    else { return }
    var rules: [Rule] = []
    for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
      let words = line.split { $0 == " " || $0 == "\t" }
      guard let first = words.first, !first.hasPrefix("#") else { continue }
      guard let filter = ConvertedFiles.filter(in: words.dropFirst(), known.macros) else {
        continue
      }
      if first.hasPrefix("[attr]") {
        if folder.isEmpty { known.macros[first.dropFirst(6)] = .some(filter) }
      } else if let match = ConvertedFiles.glob(String(first)) {
        rules.append(Rule(match: match, filter: filter))
      }
    }
    known.rules[folder] = rules
  }

  /// Returns the filter that the attributes of a line set: nil if they do not mention filters,
  /// `.some(nil)` if they switch the filter off.
  private static func filter(
    in attributes: ArraySlice<Substring>, _ macros: [Substring: String?]
  ) -> String?? {
    var found: String?? = nil
    for attribute in attributes {
      if attribute.hasPrefix("filter=") {
        found = .some(String(attribute.dropFirst(7)))
      } else if attribute == "-filter" || attribute == "!filter" {
        found = .some(nil)
      } else if let macro = macros[attribute] {
        found = .some(macro)
      }
    }
    return found
  }

  /// Returns a pattern of .gitattributes as a `Glob`, or nil if it matches no file. The syntax is
  /// that of .gitignore, but braces are ordinary characters.
  private static func glob(_ pattern: String) -> Glob? {
    var text = pattern
    if text.hasPrefix("\""), text.hasSuffix("\""), text.count > 1 {
      text = String(text.dropFirst().dropLast())
    }
    guard !text.hasSuffix("/"), !text.hasPrefix("!") else { return nil }
    let isAnchored = text.contains("/")
    for character in ["{", "}", ","] { text = text.replacing(character, with: "\\" + character) }
    return try? Glob(isAnchored ? text : "**/" + text, of: .keys)
  }
}

extension Diagnostic {
  static func converted(_ path: String, by filter: String) -> Diagnostic {
    let what =
      ["lfs": "the file is stored in Git LFS", "git-crypt": "the file is encrypted by git-crypt"][
        filter]
      ?? "Git passes the file through the filter '\(filter)'"
    return Diagnostic(
      .fileConverted, at: SourceSpan(file: path),
      "\(what), so the commit does not contain its content",
      hint:
        "disable the filter for configuration files in .gitattributes ('-filter') and commit "
        + "the file again, or exclude it with 'ignore: true' under 'files'")
  }
}
