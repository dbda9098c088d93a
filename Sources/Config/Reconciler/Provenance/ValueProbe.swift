import Compiler
import RecordModel

/// Finds out which keys of an earlier commit differ from those of the commit that is applied.
///
/// If an error hides keys, the commit is compiled again without its faulty lines, so that fixing a typo in a file does
/// not take the credit for its other changes. Keys that stay hidden are unknown.
struct ValueProbe {
  /// A commit's files, and the keys that they are known to have.
  struct Snapshot {
    let tree: SourceTree
    let keys: KeySpace
    /// The compilation of an invalid commit.
    private(set) var failure: Compilation?
    /// The keys of an invalid commit without its faulty lines; nil if it has errors even then.
    fileprivate(set) var repaired: KeySpace?

    /// Without `repaired`, a key that the invalid commit has counts with the value that it has there.
    func hides(_ key: ConfigPath) -> Bool {
      failure?.hides(key) == true && (repaired != nil || keys[key] == nil)
    }

    func isUnknown(_ key: ConfigPath) -> Bool { repaired == nil && hides(key) }
  }

  let applied: Snapshot
  /// The previously live commit; nil if it is unknown.
  let previous: Snapshot?

  /// Returns the keys that are known to have another value in an earlier commit.
  ///
  /// - Complexity: as `KeySpaceDiff` if the commit compiles; otherwise O(*n*) in `keys`.
  func differing(_ keys: Set<ConfigPath>, in earlier: Snapshot) -> Set<ConfigPath> {
    let changed: [ConfigPath] = KeySpaceDiff(from: earlier.keys, to: applied.keys).changes.map(
      \.key)
    let known = Set(changed.filter { keys.contains($0) && !earlier.hides($0) })
    guard let repaired: KeySpace = earlier.repaired else { return known }
    return known.union(
      keys.filter { earlier.hides($0) && !repaired[$0].hasValue(of: applied.keys[$0]) })
  }

  /// Compiles an earlier commit.
  func snapshot(of tree: SourceTree, cache: CompileCache) throws -> Snapshot {
    var snapshot = Snapshot(compiling: tree, cache: cache)
    guard let failure: Compilation = snapshot.failure else { return snapshot }
    let errors: [Diagnostic] = failure.diagnostics.filter { $0.severity == .error }
    let files: [(String, SourceTree.File?)] = try Set(errors.map(\.span.file)).sorted().map {
      ($0, try repair($0, in: tree))
    }
    snapshot.repaired = compileValues(tree.applying(files), cache: cache).keySpace
    return snapshot
  }

  /// Returns a file with only the lines that a valid version has. If they differ in white space or commas, those of
  /// the valid version are used. A file that is the same in both valid commits is restored as a whole.
  private func repair(_ path: String, in tree: SourceTree) throws -> SourceTree.File? {
    let latest: SourceTree.File? = applied.tree.file(at: path)
    if let previous, TreeChange.isSame(previous.tree.file(at: path), latest) { return latest }
    func lines(in tree: SourceTree?) throws -> [ArraySlice<UInt8>] {
      guard let file: SourceTree.File = tree?.file(at: path),
        file.byteCount <= CompilerLimits.fileBytes
      else { return [] }
      return try file.bytes().split(separator: UInt8(ascii: "\n"))
    }
    func text(of line: ArraySlice<UInt8>) -> [UInt8] {
      line.filter { $0 > 0x20 && $0 != UInt8(ascii: ",") }
    }
    var valid: [[UInt8]: [ArraySlice<UInt8>]] = Dictionary(
      grouping: try lines(in: applied.tree) + lines(in: previous?.tree), by: text)
    let kept: [UInt8] = try lines(in: tree).compactMap { line in
      let versions: [ArraySlice<UInt8>] = valid[text(of: line)] ?? []
      return versions.isEmpty ? nil : valid[text(of: line)]?.removeFirst()
    }.flatMap { $0 + "\n".utf8 }
    return kept.isEmpty ? nil : SourceTree.File(path: path, byteCount: kept.count) { kept }
  }
}

extension ValueProbe.Snapshot {
  init(compiling tree: SourceTree, cache: CompileCache) {
    let compilation: Compilation = compileValues(tree, cache: cache)
    self.init(tree: tree, keys: compilation.knownKeys ?? .empty)
    if compilation.keySpace == nil { failure = compilation }
  }
}
