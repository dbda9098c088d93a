public import ConfigModel
import Jsonnet

/// The result of compiling a tree.
public struct Compilation: Sendable {
  public var settings: Settings
  /// The published keys; nil if there is an error.
  public var keySpace: KeySpace?
  /// The findings, sorted by place.
  public var diagnostics: [Diagnostic]
  /// The number of files to publish, including those with errors.
  public var fileCount: Int
  /// The checks that the reconciler has to complete, once it has opened the secrets.
  public var deferredChecks: [DeferredCheck] = []
  public var extent = Extent.whole
  /// The reviews without which the reconciler refuses the commit. `diagnostics` has a note about them.
  package var reviewNeeds: [ReviewNeed] = []
  /// The excuses that the change was granted; nil if it was not compared with a live commit.
  var excuses: Set<Excuse>?
  /// An upper bound of the size of all keys and values; nil if they must be counted.
  var byteCount: Int?
  /// The keys that could be determined despite errors. They must never be published.
  package var partialKeys: KeySpace?
  /// The keys and folders that files with syntax errors define.
  package var unknownPrefixes: [ConfigPath] = []
  /// The keys of `partialKeys` whose values may be placeholders, because of a conflict or a reference.
  var undeterminedKeys: Set<ConfigPath> = []
  /// True if an error concerns the whole tree, so that `partialKeys` may lack any key.
  var mayLackKeys: Bool = false

  /// Keeps the diagnostics sorted. A large repository has many notes, and most commits add none.
  package mutating func add(_ found: [Diagnostic]) {
    if !found.isEmpty { diagnostics = (diagnostics + found).sortedByPlace() }
  }

  package func isUnknown(_ key: ConfigPath) -> Bool { unknownPrefixes.contains { $0.covers(key) } }

  /// Returns true if errors leave open whether a key exists, or which value it has.
  package func hides(_ key: ConfigPath) -> Bool {
    guard keySpace == nil else { return false }
    guard let partialKeys else { return true }
    return isUnknown(key) || undeterminedKeys.contains(key)
      || mayLackKeys && partialKeys[key] == nil
  }

  /// The files whose errors may hide their keys.
  package var unreadFiles: [String] {
    guard keySpace == nil, partialKeys == nil || !unknownPrefixes.isEmpty else { return [] }
    return diagnostics.filter { $0.severity == .error }.map(\.span.file)
  }

  /// The keys whose values are certain. An unparsed layer may override what its keys would inherit.
  package var knownKeys: KeySpace? {
    guard let partialKeys, !unknownPrefixes.isEmpty else { return keySpace ?? partialKeys }
    let unknown: [ConfigPath] = partialKeys.items.map(\.key).filter(isUnknown)
    return KeySpace(items: partialKeys.items.applying(unknown.map { (key: $0, value: nil) }))
  }

  /// The part of the tree that was compiled.
  public enum Extent: Hashable, Sendable {
    /// The compiler looked at every file. It did not parse again what the cache knows.
    case whole
    /// The compiler started from the result for an earlier tree and compiled only this many units:
    /// the changed ones and those that depend on them. A unit is a file, or a document with its
    /// layers.
    case units(Int)
  }

  /// The finding that left the tree's validity undecided, such as a file that can't be read; nil if
  /// the result is certain. It is no fault of the tree.
  public var unknown: Diagnostic? {
    diagnostics.first {
      [.fileUnreadable, .jsonnetUnavailable, .historyUnknown].contains($0.code)
    }
  }
}

/// Compiles the files of a commit into its key space. The same files and history give the same
/// result.
///
/// The function reads no clock, environment, network or file outside of the tree. One run reports
/// every finding of every file.
///
/// - Parameter history: the author of the commit and the commits before it, for the checks of
///   owners, deletions and policies. Excuses that need further evidence take an `Admission`.
/// - Complexity: O(*n*) in the bytes of files that `cache` does not know, and O(*n* log *n*) in
///   keys.
public func compile(
  _ tree: SourceTree, after history: CommitHistory = .none, cache: CompileCache = CompileCache()
) -> Compilation {
  Admission(of: tree, after: history, cache: cache).verdict
}

/// Compiles a tree without the checks that depend on earlier commits: owners, deletions and
/// policies. An error in a feature flag, ciphertext in a value and plaintext in a SOPS file are
/// reported, but leave the key space in the result.
public func compileValues(
  _ tree: SourceTree, cache: CompileCache = CompileCache()
) -> Compilation {
  compileValues(tree, cache.unfiltered, by: JsonnetDeadline())
    .restricted(to: cache.only, cache: cache.unfiltered)
}

/// - Parameter willCheckSchemas: see `TreeCompiler`. It is called only for the first tree of a cache.
func compileValues(
  _ tree: SourceTree, _ cache: CompileCache, by deadline: JsonnetDeadline,
  willCheckSchemas: ((KeySpace, Settings) -> Void)? = nil
) -> Compilation {
  let cache: CompileCache = cache.unfiltered
  defer { cache.flush() }
  let earlier: CompiledState? = cache.state(before: tree)
  if let state: CompiledState = earlier {
    var compiler = IncrementalCompiler(state, tree, cache, by: deadline)
    if let (compilation, next) = compiler.compile() {
      if let next { cache.remember(next) }
      return compilation
    }
  }
  var compiler = TreeCompiler(tree: tree, cache: cache, deadline: deadline)
  if earlier == nil { compiler.willCheckSchemas = willCheckSchemas }
  let compilation = compiler.compile()
  if let state = compiler.state { cache.remember(state) }
  return compilation
}
