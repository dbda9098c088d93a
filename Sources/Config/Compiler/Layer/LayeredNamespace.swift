import ConfigModel

/// A file of the tree, with the settings by which it is published.
struct PublishedFile: Sendable {
  /// For a symbolic link, the file that it leads to.
  var file: SourceTree.File
  /// Path relative to `root`.
  var name: String
  var encoding: Settings.Encoding
  /// The schemas that configsync.yaml names for the file.
  var schemas: [NamedSchema] = []
  var reading = FileReading()
  /// The setting of the file's rule, or else the one at the top of configsync.yaml.
  var nulls: Settings.Nulls?

  var isJsonnet: Bool {
    encoding != .raw && reading.syntax == nil && JsonnetStage.isJsonnet(name)
  }

  /// Returns the path relative to a directory. Counts bytes, since Swift may join a slash and a
  /// combining mark after it into one character.
  func path(in directory: String) -> String {
    String(decoding: name.utf8.dropFirst(directory.utf8.count + 1), as: UTF8.self)
  }

  /// Returns the name by which a file replaces those of lower layers: the relative path, without
  /// the extension if the file is structured.
  func place(in directory: String) -> (path: String, isRaw: Bool) {
    Self.place(ofPath: path(in: directory), encoding: encoding, reading: reading)
  }

  /// - Parameter inner: the path inside a layer's directory.
  static func place(ofPath inner: String, encoding: Settings.Encoding, reading: FileReading) -> (
    path: String, isRaw: Bool
  ) {
    (
      encoding == .raw || reading.fileExtension == .keep ? inner : ConfigPath.stem(of: inner),
      encoding == .raw
    )
  }
}

/// A merger of the files of a namespace and of its layers, which are added from the lowest up.
struct LayeredNamespace {
  /// A document of one file, with the layer that it comes from.
  private struct Part {
    /// The path inside the layer, with the extension.
    var inner: String
    var layer: Int
    var document: Document
  }

  private let namespace: String
  private let settings: Settings
  /// The parts of each place, ascending by layer and path. The keys are bytes, since Swift's `==`
  /// treats canonically equivalent names as equal.
  private var parts: [[UInt8]: [Part]] = [:]
  private var layer = 0

  init(_ namespace: String, _ settings: Settings) {
    self.namespace = namespace
    self.settings = settings
  }

  /// Adds the files of the next higher layer, which must be sorted by path.
  mutating func add(_ files: [(file: PublishedFile, parsed: ParsedFile)], of directory: String) {
    layer += 1
    for (file, parsed) in files { add(file.adjusted(to: parsed), parsed, of: directory) }
  }

  private mutating func add(_ file: PublishedFile, _ parsed: ParsedFile, of directory: String) {
    let inner = file.path(in: directory)
    let (place, isRaw) = file.place(in: directory)
    // If a file is raw in one layer and structured in another, the higher layer replaces the lower
    // one.
    let other = LayeredNamespace.key(isRaw ? ConfigPath.stem(of: inner) : inner, isRaw: !isRaw)
    parts[other]?.removeAll { part in
      part.layer < layer && part.inner.utf8.elementsEqual(inner.utf8)
    }
    let path = Flattener.path(
      of: namespace + "/" + inner, encoding: file.encoding,
      fileExtension: file.reading.fileExtension, under: settings.prefix)
    // Rules may match the path in the namespace, or the file in its layer.
    let rules = PublishingRules(settings: settings)
    let schemas: [NamedSchema] =
      rules.schemas(for: namespace + "/" + inner) + rules.schemas(of: file, parsed)
    for document in Document.all(of: file, parsed, at: path, schemas: schemas.unique()) {
      // The documents of a file with several are merged by name, as files are by path.
      let inside = document.path == path ? "" : "\0" + document.path.lastSegment
      parts[LayeredNamespace.key(place + inside, isRaw: isRaw), default: []].append(
        Part(inner: inner, layer: layer, document: document))
    }
  }

  /// Returns the key of a place in `parts`. A raw file has a NUL in front, which no path holds.
  private static func key(_ place: String, isRaw: Bool) -> [UInt8] {
    (isRaw ? [0] : []) + Array(place.utf8)
  }

  /// Returns the merged documents, sorted by key.
  func documents(_ diagnostics: inout [Diagnostic]) -> [Document] {
    var documents: [Document] = []
    for key in parts.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      if let document = LayeredNamespace.fold(parts[key] ?? [], &diagnostics) {
        documents.append(document)
      }
    }
    return documents.sorted { left, right in
      left.path == right.path
        ? left.file.utf8.lexicographicallyPrecedes(right.file.utf8) : left.path < right.path
    }
  }

  /// Merges the parts of one place: first the files of each layer with each other, then layer over
  /// layer.
  private static func fold(_ parts: [Part], _ diagnostics: inout [Diagnostic]) -> Document? {
    var below: Document?
    var rest = parts[...]
    while let first = rest.first {
      var joined = first.document
      rest = rest.dropFirst()
      while let next = rest.first, next.layer == first.layer {
        joined = LayerMerge.join(joined, next.document, &diagnostics)
        rest = rest.dropFirst()
      }
      below = below.map { LayerMerge.lay(joined, over: $0, &diagnostics) } ?? joined
    }
    return below
  }
}
