public import ConfigModel
import JSONSchema

/// A reader of configsync.yaml that reports every mistake in it.
struct SettingsReader {
  private static let known: Set<String> = [
    "apiVersion", "name", "root", "prefix", "encode", "files", "layers", "limits",
    "policies", "owners", "prune", "protect", "signatures", "freeze", "rollbacks", "nulls", "types",
    "allowCiphertext", "rollout", "onCall", "compose", "delegate", "overwritten", "schemas",
    "bots", "formats",
  ]

  var settings = Settings()
  private var diagnostics: [Diagnostic] = []

  static func read(_ tree: SourceTree, _ diagnostics: inout [Diagnostic]) -> Settings {
    guard let file = tree.file(at: Settings.fileName) else {
      return Settings()
    }
    guard file.kind == .file else {
      diagnostics.append(
        Diagnostic(
          .fileSymlink, at: SourceSpan(file: file.path), "configsync.yaml can't be a symbolic link")
      )
      return Settings()
    }
    let result: SettingsCache.Result = SettingsCache.result(for: file) {
      var reader = SettingsReader()
      if let (value, _) = FileParser.parse(file, .yaml, &reader.diagnostics),
        !reader.diagnostics.hasErrors
      {
        reader.read(value)
      }
      return (reader.settings, reader.diagnostics)
    }
    diagnostics += result.diagnostics
    return result.settings
  }

  mutating func invalid(_ span: SourceSpan, _ message: String, hint: String? = nil) {
    diagnostics.append(Diagnostic(.configInvalid, at: span, message, hint: hint))
  }

  mutating func warnOfUnused(_ span: SourceSpan, _ message: String, hint: String) {
    diagnostics.append(Diagnostic(.configUnused, .warning, at: span, message, hint: hint))
  }

  private mutating func read(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(value.span, "configsync.yaml must be a map of settings")
    }
    if !members.contains(where: { $0.key == "apiVersion" }) {
      invalid(
        SourceSpan(file: Settings.fileName), "apiVersion is missing",
        hint: "add 'apiVersion: configsync/v1'")
    }
    // These two come first, because the checks of owners, protected keys and rules need them.
    for member in members where member.key == "prefix" { readPrefix(member.value) }
    for member in members where member.key == "encode" { read(member) }
    for member in members where !["prefix", "encode"].contains(member.key) { read(member) }
    for member in members {
      settings.written[member.key] = member.value.canonicalJSON(nulls: .kept)
    }
    let recipients = settings.sealingRules.flatMap { [$0.match.pattern, $0.keyFile] }
    if !recipients.isEmpty {
      settings.written["sealTo"] = Array(recipients.joined(separator: "\0").utf8)
    }
    checkOwners()
    checkProtected()
    if settings.compositions.contains(where: { $0.convention == .spring }) {
      settings.relaxedOwners = settings.owners.indexed(by: settings.identity)
    }
  }

  private mutating func read(_ member: ConfigValue.Member) {
    let value = member.value
    switch member.key {
    case "apiVersion":
      if value.content != .string("configsync/v1") {
        invalid(value.span, "apiVersion must be 'configsync/v1'")
      }
    case "name": readName(value)
    case "root": readRoot(value)
    case "encode": settings.encoding = encoding(value) ?? settings.encoding
    case "nulls": settings.nulls = nulls(value)
    case "types": readTypes(value)
    case "allowCiphertext": readAllowedCiphertext(value)
    case "files": readFiles(value)
    case "schemas": settings.enforcesSchemas = isSet(member, to: "enforce", retired: ["warn"])
    case "formats":
      if isSet(member, to: "enforce", retired: ["warn"]) { settings.enforcedFormats = .extended }
    case "layers": readLayers(value)
    case "compose": readCompositions(value)
    case "delegate": readDelegation(value)
    case "limits": readLimits(value)
    case "policies": readPolicies(value)
    case "owners": readOwners(value)
    case "prune": readPrune(value)
    case "protect": readProtect(value)
    case "signatures": readSignatures(value)
    case "freeze": readFreeze(value)
    case "onCall": settings.onCall = addresses(in: value, of: "onCall")
    case "bots": settings.bots = addresses(in: value, of: "bots")
    case "rollbacks": _ = isSet(member, to: "always", retired: ["checked", "exempt"])
    case "overwritten": readOverwritten(value)
    case "rollout":
      var reader: RolloutReader = RolloutReader(prefix: settings.prefix)
      settings.rollout = reader.read(value)
      settings.stagedPatterns = reader.folders
      diagnostics += reader.diagnostics
    default: unknown(member, among: SettingsReader.known)
    }
  }

  mutating func unknown(_ member: ConfigValue.Member, among known: Set<String>) {
    let near = known.sorted().first { Spelling.isNear($0, member.key) }
    diagnostics.append(
      Diagnostic(
        .configUnknownKey, at: member.keySpan, "unknown key '\(member.key)'",
        hint: near.map { "did you mean '\($0)'?" }
          ?? "valid keys: \(known.sorted().joined(separator: ", "))"
      ))
  }

  private mutating func readName(_ value: ConfigValue) {
    guard case .string(let name) = value.content, SourceName.isValid(name) else {
      return invalid(value.span, "name must be \(SourceName.rule)")
    }
    settings.name = name
  }

  private mutating func readRoot(_ value: ConfigValue) {
    guard case .string(let root) = value.content, !root.isEmpty, !root.hasPrefix("/") else {
      return invalid(value.span, "root must be a directory path relative to the repository root")
    }
    let parts = root.split(separator: "/").filter { $0 != "." }
    guard !parts.contains("..") else {
      return invalid(value.span, "root can't be outside the repository")
    }
    settings.root = parts.joined(separator: "/")
    settings.rootPlace = value.span
  }

  private mutating func readPrefix(_ value: ConfigValue) {
    if value.content == .string("") {
      settings.prefix = .bareRoot
      return
    }
    guard case .string(let prefix) = value.content, prefix.utf8.first == UInt8(ascii: "/") else {
      return invalid(
        value.span, "prefix must be a key that starts with '/'",
        hint: "use '' for keys without a leading slash")
    }
    let trimmed = ConfigPath(escaped: prefix).folder.text
    let parts = ConfigPath.segments(of: trimmed).dropFirst()
    guard !parts.contains("") else {
      return invalid(value.span, "prefix has an empty segment")
    }
    guard parts.allSatisfy(SettingsReader.isSegment),
      !trimmed.unicodeScalars.contains(where: {
        $0.value < 0x20 || $0.value == 0x7f
      })
    else {
      return invalid(
        value.span, "prefix contains characters that are not allowed in a key",
        hint: SettingsReader.segmentHint)
    }
    guard !ConfigPath(escaped: trimmed).isReserved else {
      return invalid(value.span, "keys under '\(ConfigPath.reserved)' are reserved for configsync")
    }
    guard trimmed.utf8.count <= CompilerLimits.pathBytes else {
      return invalid(value.span, "prefix has more than \(CompilerLimits.pathBytes) bytes")
    }
    settings.prefix = ConfigPath(escaped: trimmed)
  }

  private mutating func encoding(_ value: ConfigValue) -> Settings.Encoding? {
    guard case .string(let text) = value.content, let encoding = Settings.Encoding(rawValue: text)
    else {
      invalid(value.span, "encode must be leaf, document or raw")
      return nil
    }
    return encoding
  }

  private mutating func readFiles(_ value: ConfigValue) {
    guard case .sequence(let rules) = value.content else {
      return invalid(value.span, "files must be a list of rules")
    }
    guard rules.count <= CompilerLimits.patterns else {
      return invalid(
        value.span, "files has more than \(CompilerLimits.patterns) rules",
        hint: "combine rules with patterns such as '**/*.conf' or '{a,b}/*.yaml'")
    }
    for rule in rules { readRule(rule) }
  }

  private mutating func readRule(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(value.span, "a rule must be a map with 'match'")
    }
    var match: Glob?
    var encoding: Settings.Encoding?
    var isIgnored = false
    var schema: NamedSchema?
    var reading = FileReading()
    var nulls: Settings.Nulls?
    if value["match"] == nil { invalid(value.span, "the rule is missing 'match'") }
    for member in members {
      switch (member.key, member.value.content) {
      case ("match", .string(let pattern)):
        do {
          match = try Glob(pattern)
        } catch {
          invalid(member.value.span, "the pattern is malformed: \(error.description)")
        }
      case ("match", _): invalid(member.value.span, "match must be a string with a glob pattern")
      case ("encode", _): encoding = self.encoding(member.value)
      case ("ignore", .boolean(let flag)): isIgnored = flag

      case ("checkFlags", .boolean), ("trim", .boolean), ("extension", _), ("sealTo", _): break
      case ("ignore", _), ("checkFlags", _), ("trim", _):
        invalid(member.value.span, "\(member.key) must be true or false")
      case ("nulls", _): nulls = self.nulls(member.value)
      case ("schema", _): schema = namedSchema(member.value)
      case _ where SettingsReader.readingKeys.contains(member.key): read(member, into: &reading)
      default:
        unknown(
          member,
          among: SettingsReader.readingKeys.union([
            "match", "encode", "ignore", "schema", "nulls",
            "checkFlags", "trim", "extension", "sealTo",
          ]))
      }
    }
    check(schema, encoding: encoding, isIgnored: isIgnored)
    check(reading, encoding, at: value.span)
    if encoding == nil { warnOfDefault(reading, schema, at: value.span) }
    reading.trims = trims(value, encoding: encoding)
    reading.fileExtension = fileExtension(in: value)
    readSealing(of: value, matching: match)
    if let match, Set(members.map(\.key)) != ["match", "sealTo"] {
      settings.files.append(
        Settings.FileRule(
          match: match, encoding: encoding, isIgnored: isIgnored, schema: schema,
          reading: reading, nulls: nulls,
          checksFlags: value["checkFlags"]?.content != .boolean(false),
          place: value["match"]?.span ?? value.span))
    }
  }

  private mutating func check(
    _ schema: NamedSchema?, encoding: Settings.Encoding?, isIgnored: Bool
  ) {
    guard let schema, encoding == .raw || isIgnored else { return }
    invalid(
      schema.span,
      "a file that is \(isIgnored ? "ignored" : "raw") can't be validated against a schema",
      hint: "encode it as leaf or document, or remove the schema")
  }

  private mutating func readLimits(_ value: ConfigValue) {
    guard case .map(let members) = value.content else {
      return invalid(value.span, "limits must be a map")
    }
    for member in members {
      switch member.key {
      case "maxValueBytes":
        if let bytes = Spelling.byteCount(member.value), bytes <= 8 << 20 {
          settings.maximumValueBytes = bytes
        } else {
          invalid(
            member.value.span,
            "maxValueBytes must be a size of at most 8MiB, such as 512KiB or 1MiB")
        }
      case "maxKeys":
        if case .number(let digits) = member.value.content, let keys = Int(digits), keys > 0 {
          settings.maximumKeys = keys
        } else {
          invalid(member.value.span, "maxKeys must be a positive integer")
        }
      default: unknown(member, among: ["maxValueBytes", "maxKeys"])
      }
    }
  }
}

/// Returns the settings of a tree, or nil if its configsync.yaml has an error.
public func readSettings(_ tree: SourceTree) -> Settings? {
  var diagnostics: [Diagnostic] = []
  let settings = SettingsReader.read(tree, &diagnostics)
  return diagnostics.hasErrors ? nil : settings
}
