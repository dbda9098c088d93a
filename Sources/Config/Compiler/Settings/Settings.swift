public import ConfigModel
import JSONSchema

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
  /// True if every schema's violations are errors, and a rule with only a schema publishes nothing. Otherwise some
  /// are a `Mistake`.
  var enforcesSchemas: Bool = false
  /// The formats whose violations are errors. Those of the others are a `Mistake`.
  var enforcedFormats: FormatSet = .standard
  /// In the order of configsync.yaml.
  var layers: [NamespaceLayers] = []
  /// The namespaces under `layers`, in their order.
  package var namespaces: [String] { layers.map(\.namespace) }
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
  /// The owners by the `identity` of their prefixes; empty if no key has another spelling.
  var relaxedOwners: OwnerTable = OwnerTable()
  /// The people who may restore previously live values of keys that they don't own.
  var onCall: Set<MailAddress> = []
  /// The authors whose pull requests pass the checks on the condition that an owner merges them.
  var bots: Set<MailAddress> = []
  var prune: PruneLimits?
  var protected: [ProtectedKeys] = []
  /// True if each commit must be signed by a signer whom the reconciler trusts.
  public internal(set) var requiresSignatures = false
  /// True if a waiting value that a later commit overwrites never goes live.
  package internal(set) var skipsOverwritten: Bool = true
  public internal(set) var freezes: [FreezeWindow] = []
  /// The content of access.yaml; nil if there is none, or if only configsync.yaml was read.
  public internal(set) var access: AccessPolicy?
  /// The roles with `as: team` and no `source`, which may ask the source that applies them for a sync.
  var teamRoles: Set<String> = []
  /// The places of the roles and prefixes in access.yaml.
  var accessPlaces = AccessPlaces()
  public internal(set) var maximumValueBytes = 1 << 20
  var maximumKeys = 1_000_000
  /// The JSON of each setting by its name, to tell which ones a commit changes. `sealTo` counts as a setting.
  var written: [String: [UInt8]] = [:]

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
