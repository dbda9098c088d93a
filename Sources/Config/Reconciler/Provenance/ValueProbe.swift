import Compiler
import RecordModel

/// Finds out which keys of an earlier commit differ from those of the commit that is applied.
///
/// Keys are compared by value. If an error hides a key, the lines that define it are compared
/// instead, so that fixing a typo in a file does not take the credit for its other changes.
struct ValueProbe {
  /// A commit's files, and the keys that they are known to have.
  struct Snapshot {
    let tree: SourceTree
    let keys: KeySpace
    let isComplete: Bool
    /// For an invalid commit: the keys without its faulty lines. They show what a change did to the keys that reference it.
    var repaired: KeySpace?

    init(tree: SourceTree, keys: KeySpace) {
      self.tree = tree
      self.keys = keys
      isComplete = true
    }

    init(compiling tree: SourceTree, cache: CompileCache) {
      let compilation: Compilation = compileValues(tree, cache: cache)
      self.tree = tree
      keys = compilation.knownKeys ?? .empty
      isComplete = compilation.keySpace != nil
    }

    func hides(_ key: ConfigPath) -> Bool { !isComplete && keys[key] == nil }
  }

  /// The lines of a file without white space and commas.
  private struct Lines {
    private let all: [(text: [UInt8], indent: Int)]
    let counts: [[UInt8]: Int]

    init(of bytes: [UInt8]) {
      all = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map {
        line in
        (line.filter { $0 > 0x20 && $0 != UInt8(ascii: ",") }, line.prefix { $0 <= 0x20 }.count)
      }
      counts = Dictionary(all.map { ($0.text, 1) }, uniquingKeysWith: +)
    }

    /// Returns a key's line with the list items and deeper lines that follow it, or the whole file.
    func definition(at span: SourceSpan) -> [[UInt8]] {
      guard span != SourceSpan(file: span.file), all.indices.contains(span.start.line - 1) else {
        return all.map(\.text)
      }
      let first = all[span.start.line - 1]
      let rest = all[span.start.line...].prefix {
        $0.text.isEmpty || $0.indent > first.indent || $0.text.first == UInt8(ascii: "-")
      }
      return ([first] + rest).map(\.text).filter { !$0.isEmpty }
    }
  }

  /// Reads each file of a tree once.
  private struct LineIndex {
    let tree: SourceTree
    var files: [String: Lines] = [:]

    mutating func file(_ path: String) throws -> Lines {
      if let known: Lines = files[path] { return known }
      let file: SourceTree.File? = tree.file(at: path).flatMap {
        $0.kind == .file && $0.byteCount <= CompilerLimits.fileBytes ? $0 : nil
      }
      let lines = Lines(of: try file?.bytes() ?? [])
      files[path] = lines
      return lines
    }
  }

  let applied: Snapshot
  /// The previously live commit; nil if it is unknown.
  let previous: Snapshot?

  /// - Complexity: as `KeySpaceDiff` if the commit compiles; otherwise O(*n*) in `keys`.
  func differing(_ keys: Set<ConfigPath>, in earlier: Snapshot) throws -> Set<ConfigPath> {
    let changed: [ConfigPath] = KeySpaceDiff(from: earlier.keys, to: applied.keys).changes.map(
      \.key)
    let known = Set(changed.filter { keys.contains($0) && !earlier.hides($0) })
    guard !earlier.isComplete else { return known }
    let hidden: Set<ConfigPath> = keys.filter(earlier.hides)
    return try known.union(differingLines(of: hidden, in: earlier.tree))
      .union(hidden.filter { agrees(earlier, on: $0) == false })
  }

  /// Returns true if a repaired commit has the applied value; nil if it could not be repaired.
  func agrees(_ snapshot: Snapshot, on key: ConfigPath) -> Bool? {
    snapshot.repaired.map { $0[key].hasValue(of: applied.keys[key]) }
  }

  /// Compiles an earlier commit. A file with errors is repaired by leaving out the lines that no valid version has.
  func snapshot(of tree: SourceTree, cache: CompileCache) throws -> Snapshot {
    var snapshot = Snapshot(compiling: tree, cache: cache)
    guard !snapshot.isComplete else { return snapshot }
    func lines(of path: String, in tree: SourceTree?) throws -> [ArraySlice<UInt8>] {
      try tree?.file(at: path)?.bytes().split(separator: UInt8(ascii: "\n")) ?? []
    }
    let faulty = Set(
      compileValues(tree, cache: cache).diagnostics.filter { $0.severity == .error }.map(
        \.span.file))
    let files: [(String, SourceTree.File?)] = try faulty.sorted().filter {
      tree.file(at: $0)?.byteCount ?? .max <= CompilerLimits.fileBytes
    }.map { path in
      let valid = Set(try lines(of: path, in: applied.tree) + lines(of: path, in: previous?.tree))
      let kept: [UInt8] = try lines(of: path, in: tree).filter(valid.contains).flatMap {
        $0 + "\n".utf8
      }
      return (
        path, kept.isEmpty ? nil : SourceTree.File(path: path, byteCount: kept.count) { kept }
      )
    }
    snapshot.repaired = compileValues(tree.applying(files), cache: cache).keySpace
    return snapshot
  }

  /// Returns the keys whose new or previous definition does not occur as often in a tree as in the
  /// applied commit.
  func differingLines(of keys: Set<ConfigPath>, in tree: SourceTree) throws -> Set<ConfigPath> {
    var wanted = LineIndex(tree: applied.tree)
    var found = LineIndex(tree: tree)
    var differing: Set<ConfigPath> = []
    for version in [applied, previous].compactMap(\.self) {
      var definitions = LineIndex(tree: version.tree)
      for key in keys {
        guard let span: SourceSpan = version.keys[key]?.origin else { continue }
        if let id = tree.file(at: span.file)?.objectID,
          id == applied.tree.file(at: span.file)?.objectID
        {
          continue
        }
        for line in try definitions.file(span.file).definition(at: span)
        where try wanted.file(span.file).counts[line] != found.file(span.file).counts[line] {
          differing.insert(key)
        }
      }
    }
    return differing
  }
}
