import ConfigModel

/// A tree that was compiled without an error, with all that the next tree can be compiled from.
///
/// States share what they have in common, so that several cost little more than one.
struct CompiledState: Sendable {
  var tree: SourceTree
  let settings: Settings
  var units: SortedMap<ConfigPath, CompiledUnit>
  var layered: LayerFiles
  var composed: ComposedFiles
  /// The Jsonnet files by path.
  var jsonnet: SortedMap<ConfigPath, JsonnetUse>
  /// All keys with the bytes that are published. In `special`, values keep their references as
  /// written.
  var keys: MergedKeys
  var links: ReferenceLinks
  var schemas: SchemaUses
  var fileCount: Int
  /// Symbolic links, which are refused once they lead to files that would be published.
  var symbolicLinks: [SourceTree.File]
  /// Bytes that references have made, summed up since the whole tree was compiled. Compiling it
  /// again would make at most as many.
  var resolvedBytes: Int
  /// Bytes of all keys and values, before references are resolved.
  var bytes: Int

  var compilation: Compilation {
    Compilation(
      settings: settings, keySpace: KeySpace(items: keys.items), diagnostics: schemas.diagnostics,
      fileCount: fileCount, deferredChecks: schemas.deferredChecks,
      byteCount: bytes + resolvedBytes - keys.items.count * CompilerLimits.keyOverheadBytes)
  }
}

/// A Jsonnet file with the imports that its value was made from. If `memory` is nil, these are
/// unknown and the file is evaluated again.
struct JsonnetUse: Sendable {
  var file: PublishedFile
  var memory: JsonnetStage.Memory?

  init(_ file: PublishedFile, _ stage: JsonnetStage) {
    self.file = file
    memory = stage.memory(of: file.file)
  }
}

/// The references between keys, in both directions.
struct ReferenceLinks: Sendable {
  /// For each item with references, the unit that gives it.
  var units = SortedMap<ConfigPath, ConfigPath>([])
  /// For each item with references, the keys that it reads.
  var targets = SortedMap<ConfigPath, Set<ConfigPath>>([])
  /// For each key that is read, the items that read it.
  var readers = SortedMap<ConfigPath, Set<ConfigPath>>([])

  /// Returns the items that refer to one of the keys, directly or through other references.
  func reading(_ keys: some Sequence<ConfigPath>) -> Set<ConfigPath> {
    var found: Set<ConfigPath> = []
    var open = Array(keys)
    while let key = open.popLast() {
      for reader in readers[key] ?? [] where found.insert(reader).inserted { open.append(reader) }
    }
    return found
  }

  /// Replaces the links of some items.
  ///
  /// - Parameters:
  ///   - gone: items that were removed, or whose references may have changed.
  ///   - reads: the keys that changed and new items read.
  ///   - new: the units that give these items.
  mutating func update(
    gone: Set<ConfigPath>, reads: [ConfigPath: Set<ConfigPath>], units new: [ConfigPath: ConfigPath]
  ) {
    var changed: [ConfigPath: Set<ConfigPath>] = [:]
    for item in gone {
      for target in targets[item] ?? [] {
        changed[target, default: readers[target] ?? []].remove(item)
      }
    }
    for (item, named) in reads {
      for target in named { changed[target, default: readers[target] ?? []].insert(item) }
    }
    readers = readers.applying(
      changed.sorted { $0.key < $1.key }.map { ($0, $1.isEmpty ? nil : $1) })
    let items = gone.union(reads.keys).union(new.keys).sorted()
    targets = targets.applying(items.map { ($0, reads[$0]) })
    units = units.applying(items.map { ($0, new[$0]) })
  }
}

/// The schemas that check documents, and all warnings and notes.
struct SchemaUses: Sendable {
  private struct Use: Sendable {
    var schema: LoadedSchema
    var count: Int
  }

  /// The schemas by path, each with the number of checks that use it.
  private var uses: [ConfigPath: Use] = [:]
  /// Warnings and notes by unit; a unit without any is left out.
  private var remarks = SortedMap<ConfigPath, [Diagnostic]>([])
  /// The `$id` of each schema; nil until a schema is looked for by its `$id`.
  var identifiers: SchemaIdentifiers?
  private(set) var steps = 0
  /// The checks that need secrets, by unit; a unit without any is left out.
  private var deferred: SortedMap<ConfigPath, [DeferredCheck]> = SortedMap([])
  private(set) var deferredChecks: [DeferredCheck] = []
  /// All warnings and notes, each once, sorted by place.
  private(set) var diagnostics: [Diagnostic] = []

  var all: [LoadedSchema] { uses.values.map(\.schema) }

  /// Replaces the checks and findings of some units.
  mutating func update(_ changes: [(name: ConfigPath, old: CompiledUnit?, new: CompiledUnit?)]) {
    for change in changes {
      for check in change.old?.checks ?? [] { count(check, by: -1) }
    }
    for change in changes {
      for check in change.new?.checks ?? [] { count(check, by: 1) }
    }
    let edits: [(key: ConfigPath, value: [Diagnostic]?)] = changes.compactMap { change in
      let found: [Diagnostic] =
        change.new.map { $0.remarks + $0.checks.flatMap(\.diagnostics) } ?? []
      return found == remarks[change.name] ?? [] ? nil : (change.name, found.isEmpty ? nil : found)
    }
    let hasSchemaRemarks: Bool = changes.lazy.flatMap { [$0.old, $0.new] }.contains { unit in
      unit?.checks.contains { $0.schemas.contains { !$0.diagnostics.isEmpty } } == true
    }
    if !edits.isEmpty || hasSchemaRemarks {
      remarks = remarks.applying(edits)
      diagnostics = (uses.values.flatMap(\.schema.diagnostics) + remarks.flatMap(\.value))
        .sortedByPlace().uniqueFindings()
    }
    let checks: [(key: ConfigPath, value: [DeferredCheck]?)] = changes.compactMap { change in
      let found: [DeferredCheck] = change.new?.checks.flatMap(\.deferred) ?? []
      if found.isEmpty { return deferred[change.name] == nil ? nil : (change.name, nil) }
      return (change.name, found)
    }
    guard !checks.isEmpty else { return }
    deferred = deferred.applying(checks)
    deferredChecks = deferred.flatMap(\.value)
  }

  private mutating func count(_ check: DocumentCheck, by one: Int) {
    steps += one * check.steps
    for schema in check.schemas {
      let old = uses[schema.path]?.count ?? 0
      uses[schema.path] = old + one > 0 ? Use(schema: schema, count: old + one) : nil
    }
  }
}

extension CompiledState {
  /// The results of compiling a whole tree.
  struct Parts {
    var units: [(name: ConfigPath, unit: CompiledUnit)]
    var layered: LayerFiles
    var composed: ComposedFiles
    var jsonnet: [JsonnetUse]
    var keys: MergedKeys
    var resolver: ReferenceResolver
    var schemas: SchemaStage
  }

  init(_ tree: SourceTree, _ compilation: Compilation, _ parts: Parts) {
    self.tree = tree
    settings = compilation.settings
    units = SortedMap(parts.units.map { (key: $0.name, value: $0.unit) })
    layered = parts.layered
    composed = parts.composed
    jsonnet = SortedMap(parts.jsonnet.map { (ConfigPath(escaped: $0.file.file.path), $0) })
    keys = parts.keys
    fileCount = compilation.fileCount
    symbolicLinks = tree.files.filter { $0.kind == .symlink }
    resolvedBytes = parts.resolver.bytesMade
    bytes = parts.units.reduce(0) { $0 + $1.unit.bytes }
    links = ReferenceLinks()
    var openUnits: [ConfigPath: ConfigPath] = [:]
    if !keys.special.isEmpty {
      for (name, unit) in parts.units {
        for item in unit.items where item.open != nil { openUnits[item.path] = name }
      }
    }
    links.update(gone: [], reads: parts.resolver.reads, units: openUnits)
    schemas = SchemaUses()
    schemas.identifiers = parts.schemas.shelf.knownIdentifiers
    schemas.update(
      units.compactMap { name, unit in
        unit.checks.isEmpty && unit.remarks.isEmpty ? nil : (name: name, old: nil, new: unit)
      })
  }
}
