/// The files of a commit or of a working tree. Their bytes are loaded on demand.
public struct SourceTree: Sendable {
  /// The type of an entry in the tree.
  public enum Kind: Hashable, Sendable { case file, symlink, submodule }

  public struct File: Sendable {
    /// The path from the source's directory, separated by `/`.
    public var path: String
    public var kind: Kind
    /// The id of the file's content; nil if it is unknown. Files with equal ids have equal bytes.
    public var objectID: String?
    public var byteCount: Int
    private let load: @Sendable () throws -> [UInt8]

    public init(
      path: String, kind: Kind = .file, objectID: String? = nil, byteCount: Int,
      load: @escaping @Sendable () throws -> [UInt8]
    ) {
      self.path = path
      self.kind = kind
      self.objectID = objectID
      self.byteCount = byteCount
      self.load = load
    }

    public func bytes() throws -> [UInt8] { try load() }
  }

  /// The part of a repository above a source's directory that affects the files in it.
  package struct Enclosure: Sendable {
    /// The directory's path from the repository root, with a trailing slash.
    package var prefix: String
    /// The .gitattributes files above the directory, with paths from the repository root.
    package var attributes: [File]

    package init(prefix: String, attributes: [File]) {
      self.prefix = prefix
      self.attributes = attributes
    }
  }

  /// The surroundings of a directory; nil for a whole repository, or if nothing above affects the files.
  package var enclosure: Enclosure?
  /// The files, sorted by the bytes of their paths.
  private let byPath: SortedMap<ConfigPath, File>
  /// The length of all paths together, in bytes.
  public let pathBytes: Int

  /// Creates a tree. If several files have the same path, the first one is kept.
  public init(_ files: [File]) {
    byPath = SortedMap(files.map { (key: ConfigPath(escaped: $0.path), value: $0) })
    pathBytes = byPath.reduce(0) { $0 + $1.key.text.utf8.count }
  }

  private init(_ byPath: SortedMap<ConfigPath, File>, pathBytes: Int) {
    self.byPath = byPath
    self.pathBytes = pathBytes
  }

  public var count: Int { byPath.count }

  /// The files, sorted by the bytes of their paths.
  public var files: some Sequence<File> { byPath.lazy.map(\.value) }

  /// Returns the file at a path; nil if there is none.
  ///
  /// - Complexity: O(log *n*).
  public func file(at path: String) -> File? { byPath[ConfigPath(escaped: path)] }

  /// Returns true if the path of any file begins with `prefix`.
  ///
  /// - Complexity: O(log *n*).
  public func hasFiles(below prefix: String) -> Bool {
    byPath.first(from: ConfigPath(escaped: prefix))?.key.text.utf8.starts(with: prefix.utf8)
      ?? false
  }

  /// Returns the files whose paths begin with `prefix`, sorted by path.
  public func files(below prefix: String) -> some Sequence<File> {
    var elements = byPath.elements(from: ConfigPath(escaped: prefix))
    return sequence(state: ()) { _ in
      elements.next().flatMap { $0.key.text.utf8.starts(with: prefix.utf8) ? $0.value : nil }
    }
  }

  /// Creates a tree of files whose bytes are in memory.
  public init(contents: [String: [UInt8]]) {
    self.init(
      contents.map { path, bytes in File(path: path, byteCount: bytes.count) { bytes } })
  }
}

// MARK: - Versions

extension SourceTree {
  /// The entries at one path in an old and a new tree, which may differ.
  public struct Difference: Sendable {
    public var path: String
    public var old: File?
    public var new: File?

    public init(path: String, old: File?, new: File?) {
      self.path = path
      self.old = old
      self.new = new
    }
  }

  /// Returns the tree with some files replaced. A path whose new file is nil is removed.
  ///
  /// - Precondition: `changes` are sorted by the bytes of their paths, and no path occurs twice.
  /// - Complexity: O(*n* / 64 + 64 *m*) for *m* changes. The trees share the memory of all other
  ///   files.
  public func applying(_ changes: [(path: String, file: File?)]) -> SourceTree {
    let keys = changes.map { (key: ConfigPath(escaped: $0.path), value: $0.file) }
    let growth = keys.reduce(0) { sum, change in
      let isThere = (byPath[change.key] == nil ? 0 : 1, change.value == nil ? 0 : 1)
      return sum + (isThere.1 - isThere.0) * change.key.text.utf8.count
    }
    var tree: SourceTree = SourceTree(byPath.applying(keys), pathBytes: pathBytes + growth)
    tree.enclosure = enclosure
    return tree
  }

  /// Returns the files that may differ between the trees, sorted by path. A file without an object
  /// id counts as different, unless both trees share its chunk in memory.
  ///
  /// - Complexity: O(*n* / 64 + 64 *m*) for *m* differences if one tree was made from the other;
  ///   otherwise O(*n*).
  public func differences(from old: SourceTree) -> [Difference] {
    var found: [Difference] = []
    byPath.differences(from: old.byPath) { path, before, after in
      if let before, let after, before.objectID != nil, before.objectID == after.objectID,
        before.kind == after.kind
      {
        return
      }
      found.append(Difference(path: path.text, old: before, new: after))
    }
    return found
  }
}
