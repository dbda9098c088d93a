/// Limits on what a repository may demand of the compiler, so that a hostile one can't exhaust the
/// machine.
///
/// Exceeding a limit is an error, unless its comment says otherwise.
public enum CompilerLimits {
  /// The maximum size of a structured file.
  public static let fileBytes = 16 << 20
  /// The maximum nesting of maps and sequences in a file.
  public static let depth = 64
  /// The maximum number of values in a YAML file after all aliases are expanded. Long texts count
  /// several times.
  public static let expandedValues = 1_000_000
  /// The bytes of a text that count as one more of the `expandedValues`.
  public static let expandedBytes = 64
  /// The size of the files whose results a cache keeps as recent. Older results of up to the same
  /// size are kept until the recent ones reach the limit again. Nothing is reported.
  public static let rememberedBytes = 256 << 20
  /// The maximum number of published files.
  public static let files = 200_000
  /// The maximum length of a path.
  public static let pathBytes = 4096
  /// The maximum length of a name in a path.
  public static let nameBytes = 255
  /// The maximum number of names in a path.
  public static let pathDepth = 64
  /// The maximum length of a key. A key contains the names of all maps around its value.
  public static let keyBytes = 4096
  /// The maximum length of all keys of one document together.
  public static let documentKeyBytes = 64 << 20
  /// The maximum nesting of lists and references while references are resolved.
  public static let nesting = 400
  /// The maximum number of files in layers. A file counts once for each namespace that uses it.
  public static let layeredFiles = 1_000_000
  /// The maximum number of documents that `compose` defines.
  static let composedDocuments: Int = 200_000
  /// The maximum number of comparisons between a path and a template, while those documents are found.
  static let compositionSteps: Int = 20_000_000
  /// The maximum number of prefixes under `delegate`. Each adds an operation to a rollout's transactions.
  static let delegatedPrefixes: Int = 50
  /// The number of unknown references for which the compiler looks for a similar key. Later ones
  /// are reported without a suggestion.
  public static let suggestions = 20
  /// The maximum length of a key in a reference. A longer one leads to no key.
  public static let referenceBytes = 16 << 10
  /// The maximum number of findings about references. Further ones are dropped, except for cycles.
  public static let referenceFindings = 10_000
  /// The maximum size of all keys and values before references are resolved, including
  /// `keyOverheadBytes` for each key. A few small files can produce a large key space, for example
  /// by aliases and layers.
  public static let keySpaceBytes = 2 << 30
  /// The bytes of memory that each key is assumed to take beside its text and value.
  public static let keyOverheadBytes = 400
  /// The maximum number of rules under `files`, and of patterns under `policies`.
  public static let patterns = 1000
  /// The maximum number of patterns under `protect`.
  public static let protectedPatterns = 100
  /// The maximum length of all patterns under `protect` together, in characters.
  public static let protectedPatternLength = 4096
  /// The maximum number of findings about protected keys. The check stops when it is reached.
  public static let protectedFindings = 1000
  /// The maximum number of findings about signatures. Further ones are dropped.
  public static let signatureFindings = 100
  /// The maximum number of windows under `freeze`.
  public static let freezes = 100
  /// The maximum number of comparisons between a character of a path and one of a pattern, for all
  /// paths and patterns together. It also limits the comparison of deleted keys with protected
  /// ones.
  public static let patternSteps = 50_000_000_000
  /// The maximum number of keys in a chain of references.
  public static let referenceChain = 200
  /// The maximum number of `|url` filters in one reference. Further ones are part of the key.
  static let referenceFilters: Int = 4
  /// The maximum size of all values that resolving references produces. A key's value counts when
  /// it is resolved, and again when it is published.
  public static let resolvedBytes = 256 << 20
  /// The maximum number of steps that all schema checks take together.
  public static let schemaSteps = 1_000_000_000
  /// The maximum number of findings of one policy. Further ones are dropped, and an error says so.
  public static let policyFindings = 1000
  /// The maximum length of the key patterns that one policy declares, in characters. More are an error.
  static let policyPatternLength: Int = 4096
  /// The most regular expressions of policies that are kept. Beyond that, all are compiled again.
  static let cachedPolicyPatterns: Int = 64
  /// The most keys that are named for a value that a policy can't parse.
  static let policyValuePlaces: Int = 3
  /// The maximum number of prefixes under `owners`.
  public static let owners = 10_000
  /// The maximum number of folders and accounts with which the changed entries of `owners` are compared, for one commit.
  static let ownerComparisons: Int = 500_000
  /// The maximum number of findings about owners. The check stops when it is reached.
  public static let ownerFindings = 1000
  /// The maximum number of grants and members in access.yaml.
  public static let accessEntries = 10_000
  /// The maximum number of keys and maps in a `.properties`, `.env` or `.ini` file.
  static let lineNames: Int = 2_000_000
  /// The maximum number of warnings, and of notes, about such a file. Further ones are dropped.
  static let lineWarnings: Int = 50
  /// The maximum number of mistakes that are compared for one file. It exceeds the number that is reported, so that
  /// the live ones don't hide a new one. Further ones are dropped.
  static let mistakesPerFile: Int = 10_000
  /// The maximum number of findings about one file. Further ones are dropped.
  public static let diagnosticsPerFile = 200
}
