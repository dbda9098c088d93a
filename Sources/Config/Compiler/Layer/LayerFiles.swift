import ConfigModel

/// The files of a namespace and of its layers that can replace or complete each other.
struct LayeredDocument: Sendable {
  var namespace: Settings.NamespaceLayers
  /// The part of their paths that the files have in common, inside their directories.
  var stem: ConfigPath

  var unit: ConfigPath { CompiledUnit.name(ofDocument: namespace.namespace + "/" + stem.text) }
}

/// The parsed files of `layers`, from which each of their documents is compiled alone.
struct LayerFiles: Sendable {
  typealias File = ComposedFiles.File

  /// The files of each directory and stem, sorted by path.
  private var files: SortedMap<ConfigPath, [File]> = SortedMap([])
  private var counts: [ConfigPath: Int] = [:]
  private var keepsExtensions: Bool = false

  init() {}

  /// - Parameter all: the files, sorted by path.
  init(_ all: [(file: File, directory: String)], _ settings: Settings) {
    keepsExtensions = settings.files.contains { $0.reading.fileExtension == .keep }
    var groups: [ConfigPath: [File]] = [:]
    for (file, directory) in all {
      groups[Self.key(directory, stem(of: file.file, in: directory)), default: []].append(file)
      counts[ConfigPath(escaped: directory), default: 0] += 1
    }
    files = SortedMap(Array(groups))
  }

  /// Adds or replaces a file, or removes it if `parsed` is nil. Returns its stem.
  mutating func update(_ file: PublishedFile, _ parsed: ParsedFile?, in directory: String)
    -> ConfigPath
  {
    let stem: ConfigPath = stem(of: file, in: directory)
    let key: ConfigPath = Self.key(directory, stem)
    let old: [File] = files[key] ?? []
    var new: [File] = old.filter { !$0.file.name.utf8.elementsEqual(file.name.utf8) }
    if let parsed { new.append((file, parsed)) }
    new.sort { $0.file.name.utf8.lexicographicallyPrecedes($1.file.name.utf8) }
    files = files.applying([(key, new.isEmpty ? nil : new)])
    counts[ConfigPath(escaped: directory), default: 0] += new.count - old.count
    return stem
  }

  /// Returns the number of files that the namespaces use. A file counts once for each namespace.
  func uses(by namespaces: [Settings.NamespaceLayers]) -> Int {
    namespaces.lazy.flatMap(\.directories).reduce(0) {
      $0 + counts[ConfigPath(escaped: $1), default: 0]
    }
  }

  /// Returns the documents of a namespace, sorted.
  func documents(of namespace: Settings.NamespaceLayers) -> [LayeredDocument] {
    var stems: [ConfigPath] = []
    for directory in namespace.directories {
      let start: ConfigPath = Self.key(directory, ConfigPath(escaped: ""))
      var elements = files.elements(from: start)
      while let next = elements.next(), next.key.begins(with: start) {
        stems.append(stem(of: next.value[0].file, in: directory))
      }
    }
    return Set(stems).sorted().map { LayeredDocument(namespace: namespace, stem: $0) }
  }

  /// Returns nil if the document has no files. Stops once its keys exceed `byteLimit`.
  func compile(
    _ layered: LayeredDocument, _ settings: Settings, byteLimit: Int, _ errors: inout [Diagnostic]
  ) -> CompiledUnit? {
    var merged = LayeredNamespace(layered.namespace.namespace, settings)
    var unit = CompiledUnit()
    var hasFiles: Bool = false
    for directory in layered.namespace.directories {
      guard let own: [File] = files[Self.key(directory, layered.stem)] else { continue }
      hasFiles = true
      merged.add(own, of: directory)
      for file in own { unit.remarks += file.parsed.diagnostics.filter { $0.severity != .error } }
    }
    for document in merged.documents(&errors) where unit.bytes <= byteLimit {
      let compiled: CompiledFile = Flattener.flatten(document, settings)
      errors += compiled.diagnostics
      unit.remarks += compiled.warnings
      unit.add(compiled.items.sortedByPath(), document.needsCheck ? CheckedDocument(document) : nil)
    }
    return hasFiles ? unit : nil
  }

  /// Where a rule keeps the extension, `a.json` has the key of `a.json.yaml`, so all extensions are removed.
  private func stem(of file: PublishedFile, in directory: String) -> ConfigPath {
    var stem: String = ConfigPath.stem(of: file.path(in: directory))
    while keepsExtensions, case let shorter = ConfigPath.stem(of: stem),
      shorter.utf8.count < stem.utf8.count
    {
      stem = shorter
    }
    return ConfigPath(escaped: stem)
  }

  /// No path has a NUL, so the keys of a directory are adjacent.
  private static func key(_ directory: String, _ stem: ConfigPath) -> ConfigPath {
    ConfigPath(escaped: directory + "\0" + stem.text)
  }
}
