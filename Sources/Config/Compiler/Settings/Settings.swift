public import ConfigModel

/// The settings of configsync.yaml, with the defaults for those that it leaves out.
public struct Settings: Sendable {
  public enum Encoding: String, Hashable, Sendable, CaseIterable { case leaf, document, raw }

  /// The treatment of nulls that remove nothing from a lower layer.
  enum Nulls: String, Hashable, Sendable { case keep, drop }

  struct FileRule: Hashable, Sendable {
    var match: Glob
    var encoding: Encoding?
    var isIgnored = false
    var schema: NamedSchema?
    var reading = FileReading()
    var nulls: Nulls?
    /// False if the mistakes in a flag file are not reported.
    var checksFlags: Bool = true
    var place: SourceSpan

    /// True if the rule says nothing about how a file is published.
    var hasOnlySchema: Bool {
      schema != nil && encoding == nil && reading == FileReading() && nulls == nil && checksFlags
    }
  }

  /// A directory whose values a namespace inherits and may override.
  struct Layer: Hashable, Sendable {
    /// Path relative to `root`, without slashes at its ends.
    var directory: String
    var span: SourceSpan
  }

  /// A namespace with the layers below it.
  struct NamespaceLayers: Sendable {
    var namespace: String
    /// The lowest first: each layer overrides those before it.
    var layers: [Layer]

    /// The directories of the layers, lowest first, and then the namespace's own.
    var directories: [String] { layers.map(\.directory) + [namespace] }
  }

  /// The name of the settings file, at the top of the repository.
  public static let fileName = "configsync.yaml"
  /// The file that says who may read and write which keys.
  public static let accessFileName = "access.yaml"

  /// The gate for commits that change staged folders; nil if commits are applied at once.
  package var rollout: RolloutSettings?
  /// The patterns of `rollout.folders`, with their places.
  var stagedPatterns: [(pattern: String, span: SourceSpan)] = []
  /// The source's name in the store.
  public internal(set) var name = "default"
  /// The directory that holds the namespaces, without slashes at its ends; empty for the top of the
  /// repository.
  var root = ""
  /// The place of `root` in configsync.yaml; nil if it is not set.
  var rootPlace: SourceSpan?
  /// The folder that all keys of this source lie in, without a slash at its end.
  public internal(set) var prefix = ConfigPath.root
  var encoding = Encoding.leaf
  /// The default for all files; nil drops nulls with a warning.
  var nulls: Nulls?
  /// True if the reconciler writes type marks.
  public internal(set) var publishesTypes: Bool = true
  /// The formats of ciphertext that services decrypt themselves.
  var allowedCiphertext: Set<CiphertextFormat> = []
  var files: [FileRule] = []
  var sealingRules: [SealingRule] = []
  /// True if every schema's errors refuse a commit, and a rule with only a schema publishes nothing.
  var enforcesSchemas: Bool = false
  /// In the order of configsync.yaml.
  var layers: [NamespaceLayers] = []
  var compositions: [Composition] = []
  /// A rule whose schema replaces that of the files that it matches, for `SchemaInference`.
  var trialRule: FileRule?
  package internal(set) var delegated = DelegatedPrefixes()
  /// The keys that the source publishes. The reconciler sets this, and configsync.yaml can't.
  package internal(set) var only: KeyFilter = .all
  /// The prefix in configsync.yaml, if `only` has narrowed it.
  package internal(set) var declaredPrefix: ConfigPath?
  /// Patterns of policies, relative to configsync.yaml.
  var policies: [(pattern: Glob, span: SourceSpan)] = []
  var owners = OwnerTable()
  /// The people who may restore previously live values of keys that they don't own.
  var onCall: Set<MailAddress> = []
  /// The authors whose pull requests pass the checks on the condition that an owner merges them.
  var bots: Set<MailAddress> = []
  var prune: PruneLimits?
  var protected: [ProtectedKeys] = []
  /// True if each commit must be signed by a signer whom the reconciler trusts.
  public internal(set) var requiresSignatures = false
  package internal(set) var rollbacks: RollbackPolicy = .checked
  /// True if a waiting value that a later commit overwrites never goes live.
  package internal(set) var skipsOverwritten: Bool = false
  /// True if rules about the size or direction of a change don't stop a rollback.
  public var exemptsRollbacks: Bool { rollbacks != .checked }
  public internal(set) var freezes: [FreezeWindow] = []
  /// The content of access.yaml; nil if there is none, or if only configsync.yaml was read.
  public internal(set) var access: AccessPolicy?
  /// The places of the roles and prefixes in access.yaml.
  var accessPlaces = AccessPlaces()
  public internal(set) var maximumValueBytes = 1 << 20
  var maximumKeys = 1_000_000

  public init() {}

  /// Returns the place of a role in access.yaml; that of the whole file if the role is not there.
  public func place(ofRole role: String) -> SourceSpan {
    accessPlaces.roles[role] ?? SourceSpan(file: Settings.accessFileName)
  }

  /// True if a commit can be judged only together with the commits before it.
  public var needsHistory: Bool { looksBack || requiresSignatures }

  /// True if the validity of a commit depends on the keys and settings published before.
  public var looksBack: Bool {
    !policies.isEmpty || !owners.isEmpty || prune != nil || !protected.isEmpty
  }
}

/// A reader of configsync.yaml that reports every mistake in it.
struct SettingsReader {
  private static let known: Set<String> = [
    "apiVersion", "name", "root", "prefix", "encode", "files", "layers", "limits",
    "policies", "owners", "prune", "protect", "signatures", "freeze", "rollbacks", "nulls", "types",
    "allowCiphertext", "rollout", "onCall", "compose", "delegate", "overwritten", "schemas",
    "bots",
  ]

  var settings = Settings()
  private var diagnostics: [Diagnostic] = []

  static func read(_ tree: SourceTree, _ diagnostics: inout [Diagnostic]) -> Settings {
    guard let file = tree.file(at: Settings.fileName) else {
      return Settings()
    }
    var reader = SettingsReader()
    guard file.kind == .file else {
      diagnostics.append(
        Diagnostic(
          .fileSymlink, at: SourceSpan(file: file.path), "configsync.yaml can't be a symbolic link")
      )
      return Settings()
    }
    defer { diagnostics += reader.diagnostics }
    guard let (value, _) = FileParser.parse(file, .yaml, &reader.diagnostics),
      !reader.diagnostics.hasErrors
    else { return Settings() }
    reader.read(value)
    return reader.settings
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
    checkOwners()
    checkProtected()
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
    case "schemas": readSchemas(value)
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
    case "rollbacks": readRollbacks(value)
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
