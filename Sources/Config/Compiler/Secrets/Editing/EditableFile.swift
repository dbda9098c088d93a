package import ConfigModel
import Jsonnet

/// A configuration file in which single values are replaced, while all other bytes stay. Each change is parsed
/// again, and refused if it has changed another value.
package struct EditableFile {
  /// The reason why a file can't be read or changed. It never quotes a secret.
  package struct Problem: Error, CustomStringConvertible {
    package var description: String
    init(_ description: String) { self.description = description }
  }

  /// A value that is no map and no list.
  package struct Leaf {
    package var path: [String]
    package var value: ConfigValue
    /// The bytes of the value, without an anchor of YAML. An alias has those of its anchor's value.
    var range: Range<Int>

    package var name: String { path.map(ConfigPath.escape).joined(separator: "/") }
    package var secret: Secret? { value.secrets.first?.secret }
    package var sealed: SealedValue? { if case .sealed(let value)? = secret { value } else { nil } }
    package var type: SecretType? {
      if case .secret(let scalar) = value.content { scalar.type } else { nil }
    }
  }

  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  package let settings: Settings
  let format: FileParser.Format
  let text: SourceText
  private let start: [UInt8]
  private let names: LineReading.Names
  let convention: Composition.Convention?
  /// The file's value; a map by name if it has several documents.
  package let root: ConfigValue
  package private(set) var leaves: [Leaf] = []
  /// The paths at which each range of bytes appears: several, if aliases repeat it.
  private var paths: [Range<Int>: [[String]]] = [:]
  package let isOfSOPS: Bool
  /// The root `$schema` if SOPS has encrypted it. It is not among the leaves.
  package private(set) var encryptedSchema: Leaf?

  /// Parses a file. Secrets that are malformed or have moved are no errors here, since a change may mend them.
  ///
  /// - Parameter path: the path from the top of the repository.
  package init(_ path: String, bytes: [UInt8], settings: Settings) throws(Problem) {
    let rules = PublishingRules(settings: settings)
    let name = rules.name(ofPath: path) ?? path
    let reading = rules.rule(for: name)?.reading ?? FileReading()
    guard let format = reading.syntax ?? FileParser.format(of: path),
      rules.encoding(of: name) != .raw
    else {
      throw Problem(
        JsonnetStage.isJsonnet(path)
          ? "\(path) is a Jsonnet file: run 'configsync secret seal FILE KEY --print', and paste the "
            + "value into it"
          : "\(path) is raw, or its format is unknown: set its 'syntax' under 'files' in "
            + "configsync.yaml"
      )
    }
    (self.settings, self.format) = (settings, format)
    names = reading.lines.names
    convention = reading.convention
    start = bytes.starts(with: Self.byteOrderMark) ? Self.byteOrderMark : []
    let rest = Array(bytes.dropFirst(start.count))
    text = SourceText(
      file: path, bytes: format.normalized(rest))
    let file = SourceTree.File(path: path, byteCount: bytes.count) { bytes }
    let parsed =
      bytes.isEmpty
      ? ParsedFile()
      : FileReader.read(
        PublishedFile(file: file, name: name, encoding: .leaf, reading: reading), settings,
        JsonnetStage(SourceTree([]), settings, CompileCache(), by: JsonnetDeadline()))
    for found in parsed.diagnostics
    where found.severity == .error && ![.secretMoved, .secretMalformed].contains(found.code) {
      throw Problem(
        "\(path):\(found.span.start.line): \(found.message)\(found.hint.map { "; \($0)" } ?? "")")
    }
    guard !parsed.isEncryptedAsWhole else {
      throw Problem("SOPS has encrypted \(path) as a whole: use 'sops edit' or 'sops decrypt'")
    }
    isOfSOPS = parsed.isSOPS
    switch parsed.content {
    case .value(let value): root = value
    case .documents(let members): root = ConfigValue(.map(members), at: SourceSpan(file: path))
    case .raw, .nothing: root = ConfigValue(.map([]), at: SourceSpan(file: path))
    }
    if let schema = parsed.schemaMember, schema.value.hasSecret {
      collect(schema.value, at: [schema.key])
      encryptedSchema = leaves.popLast()
    }
    collect(root, at: [])
    paths = Dictionary(grouping: leaves, by: \.range).mapValues { $0.map(\.path) }
    // An escape or a folded line can hide a sealed value from the search that replaces it.
    for leaf in leaves
    where leaf.sealed.map({ !text.bytes[leaf.range].contains(Array($0.text.utf8)) }) == true {
      throw Problem(
        "\(path) has an unusual line break or escape at or before '\(leaf.name)': remove it")
    }
  }

  /// Checks that a secret in the file would be published.
  package func checkIsPublished() throws(Problem) {
    let rules = PublishingRules(settings: settings)
    guard rules.name(ofPath: path).flatMap(rules.encoding) == nil else { return }
    let isOutside = !settings.root.isEmpty && !path.hasPrefix(settings.root + "/")
    let reason =
      isOutside
      ? "it is outside the configuration root \(settings.root)/"
      : "it is ignored, hidden or a settings file"
    throw Problem("\(path) is not published: \(reason)")
  }

  /// The other tool that the file was written for, if any.
  package var otherReader: String? {
    settings.isSecretsLayer(path) ? nil : convention?.rawValue
  }

  /// Returns the scope of the secret at a path, or the narrowest for a new one.
  package func secretScope(at path: [String]) -> SecretBinding.Scope {
    leaves.first { $0.path == path }?.sealed?.binding.scope ?? .value
  }

  package var path: String { text.file }
  package var bytes: [UInt8] { start + text.bytes }

  /// The leaves with secrets, without those that an alias repeats.
  package var secrets: [Leaf] {
    var seen: Set<Range<Int>> = []
    return leaves.filter { $0.secret != nil && seen.insert($0.range).inserted }
  }

  package func binding(_ scope: SecretBinding.Scope, at keys: [String]) -> SecretBinding {
    settings.binding(scope, file: path, path: keys)
  }

  /// Returns true if a leaf was sealed for another place.
  package func hasMoved(_ leaf: Leaf) -> Bool {
    guard let own = leaf.sealed?.binding else { return false }
    return !paths[leaf.range, default: []].contains { binding(own.scope, at: $0) == own }
  }

  /// Returns the keys that a person means by `a/b`. `a.b` means the same if the file has a map `a` and no key `a.b`.
  package func keys(named name: String) -> [String] {
    let keys = name.split(separator: "/").map { ConfigPath.unescape(String($0)) ?? String($0) }
    if convention == .spring, !leaves.contains(where: { $0.path == keys }) {
      let identity: ExactText = PropertyName.identity(of: keys.joined(separator: "."))
      let same: [Leaf] = leaves.filter { leaf in
        // In a file with several documents, a path starts with a number.
        [leaf.path[...], leaf.path.drop { Int($0) != nil }].contains {
          PropertyName.identity(of: $0.joined(separator: ".")) == identity
        }
      }
      if same.count == 1 { return same[0].path }
    }
    if format == .properties { return self.keys(ofProperty: keys.joined(separator: ".")) }
    let dotted = keys.flatMap { $0.split(separator: ".").map(String.init) }
    guard let first = keys.first, let map = dotted.first else { return keys }
    return root[first] == nil && root[map]?.isMap == true ? dotted : keys
  }

  /// Returns the keys that a property has in the file, or would have if it were added.
  func keys(ofProperty name: String) -> [String] {
    guard names == .nested else { return [name] }
    return PropertyNames.segments(
      of: name, among: Set(leaves.map { ExactText($0.path.joined(separator: ".")) }))
  }

  private mutating func collect(_ value: ConfigValue, at path: [String]) {
    switch value.content {
    case .map(let members): for member in members { collect(member.value, at: path + [member.key]) }
    case .sequence(let items):
      for (index, item) in items.enumerated() { collect(item, at: path + [String(index)]) }
    default:
      var bytes = text.bytes[text.offset(value.span.start)..<text.offset(value.span.end)]
      if format == .yaml, bytes.first == UInt8(ascii: "&") { bytes = bytes.drop { $0 > 0x20 } }
      let range = Line(range: bytes.indices).trimmed(in: text)
      // An empty value stands before the carriage return of its line.
      let start = bytes.startIndex - (text.bytes[..<bytes.startIndex].last == 0x0d ? 1 : 0)
      leaves.append(Leaf(path: path, value: value, range: range.isEmpty ? start..<start : range))
    }
  }

  // MARK: - Changes

  typealias Edit = (range: Range<Int>, text: String)

  var lineBreak: String { text.bytes.contains(UInt8(ascii: "\r")) ? "\r\n" : "\n" }

  /// Returns a sealed value in the file's syntax.
  func written(_ value: SealedValue) -> String {
    switch format {
    case .json, .jsonc: "{\"$sealed\": \"\(value.text)\"}"
    case .toml: "{ \"$sealed\" = \"\(value.text)\" }"
    case .yaml, .env, .ini, .properties: "!sealed \(value.text)"
    }
  }

  /// - Precondition: the ranges do not overlap.
  static func applying(_ edits: [Edit], to bytes: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    var copied: Int = 0
    for edit in edits.sorted(by: { $0.range.lowerBound < $1.range.lowerBound }) {
      result += bytes[copied..<edit.range.lowerBound]
      result += edit.text.utf8
      copied = edit.range.upperBound
    }
    return result + bytes[copied...]
  }

  /// Parses other content for the same file.
  func with(content: [UInt8]) throws(Problem) -> EditableFile {
    try EditableFile(
      path, bytes: start + content.trimmingPrefix(Self.byteOrderMark), settings: settings)
  }

  /// Returns the file with other sealed values in the place of some of its secrets.
  package func replacing(_ sealed: [(leaf: Leaf, value: SealedValue)]) throws(Problem)
    -> EditableFile
  {
    try verified(
      Self.applying(sealed.map { ($0.range, written($1)) }, to: text.bytes),
      has: sealed.map { ($0.path, $1) })
  }

  /// Returns the file with `content`, if that has the given sealed values and all other values of this one.
  func verified(_ content: [UInt8], has changes: [(path: [String], value: SealedValue)])
    throws(Problem) -> EditableFile
  {
    let changed = try with(content: content)
    var expected = values
    let ranges: [[String]: Range<Int>] = Dictionary(leaves.map { ($0.path, $0.range) }) {
      first, _ in first
    }
    for (path, value) in changes {
      for path in ranges[path].flatMap({ paths[$0] }) ?? [path] {
        expected[path] = Array(value.text.utf8)
      }
    }
    let found = changed.values
    if let leaf = (changed.leaves + leaves).first(where: { found[$0.path] != expected[$0.path] }) {
      throw Problem(
        "the change would also alter '\(leaf.name)' in \(path): simplify that value's syntax "
          + "first")
    }
    guard found.count == expected.count else {
      throw Problem("can't determine where to add the value in \(path)")
    }
    return changed
  }

  var values: [[String]: [UInt8]] {
    leaves.reduce(into: [:]) {
      $0[$1.path] = $1.secret.map { Array($0.written.utf8) } ?? $1.value.canonicalJSON(nulls: .kept)
    }
  }
}
