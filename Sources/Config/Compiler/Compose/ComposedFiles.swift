import ConfigModel

/// The parsed layers of `compose`, from which each of its documents is compiled alone.
struct ComposedFiles: Sendable {
  typealias File = (file: PublishedFile, parsed: ParsedFile)

  private(set) var plan = CompositionPlan()
  private var byName = SortedMap<ConfigPath, File>([])

  init() {}

  init(_ files: [File], _ settings: Settings) {
    plan = CompositionPlan(settings, names: files.map(\.file.name))
    byName = SortedMap(files.map { (key: ConfigPath(escaped: $0.file.name), value: $0) })
  }

  /// Replaces the content of a known file, and returns the indices of the documents that use it.
  mutating func update(_ file: PublishedFile, _ parsed: ParsedFile) -> [Int] {
    byName = byName.applying([(ConfigPath(escaped: file.name), (file, parsed))])
    return plan.users[ExactText(file.name)] ?? []
  }

  func compile(_ composed: ComposedDocument, _ settings: Settings, _ errors: inout [Diagnostic])
    -> CompiledUnit
  {
    var unit = CompiledUnit()
    var found: [Diagnostic] = []
    var parts: [Document] = []
    for (file, parsed) in composed.files.compactMap({ byName[ConfigPath(escaped: $0)] }) {
      unit.remarks += parsed.diagnostics.filter { $0.severity != .error }
      parts += composed.parts(of: file.adjusted(to: parsed), parsed, settings, &found)
    }
    for (_, layers) in Dictionary(grouping: parts, by: \.path).sorted(by: { $0.key < $1.key }) {
      let document: Document = Self.merge(
        layers, by: settings.compositions[composed.entry].convention, &found)
      let compiled: CompiledFile = Flattener.flatten(document, settings)
      found += compiled.diagnostics + compiled.warnings
      unit.add(compiled.items.sortedByPath(), document.needsCheck ? CheckedDocument(document) : nil)
    }
    errors += found.filter { $0.severity == .error }
    unit.remarks += found.filter { $0.severity != .error }
    return unit
  }

  private static func merge(
    _ layers: [Document], by convention: Composition.Convention?, _ found: inout [Diagnostic]
  ) -> Document {
    let written: [Document] = layers.filter { !$0.isUnwritten && $0.value?.isNull != true }
    guard let convention, var document: Document = written.last else {
      return layers.dropFirst().reduce(layers[0]) { LayerMerge.lay($1, over: $0, &found) }
    }
    if let odd: Document = written.first(where: { $0.value?.isMap != true }) {
      found.append(
        Diagnostic(
          .rootNotMap, at: odd.value?.span ?? SourceSpan(file: odd.file),
          "with 'merge: \(convention)', each file must contain a map"))
      return document
    }
    for layer in layers {
      document.references.merge(layer.references) { own, _ in own }
      document.add(schemasOf: layer)
    }
    document.nulls = document.nulls ?? .keep
    document.propertyFiles = []
    let values: [ConfigValue] = written.compactMap(\.value)
    switch convention {
    case .helm: document.content = .value(HelmValues.merge(values, slips: &document.slips))
    case .hiera: document.content = .value(HieraData.merge(values, slips: &document.slips))
    case .spring:
      document.hasRelaxedNames = true
      document.content = .value(SpringProperties.merge(values, slips: &document.slips, &found))
    }
    return document
  }
}

extension ComposedDocument {
  /// Returns the layers that one file contributes, the lowest first.
  func parts(
    of file: PublishedFile, _ parsed: ParsedFile, _ settings: Settings, _ found: inout [Diagnostic]
  ) -> [Document] {
    let path: ConfigPath = path(under: settings.prefix)
    let rules = PublishingRules(settings: settings)
    let schemas: [NamedSchema] = rules.schemas(for: rulePath) + rules.schemas(of: file, parsed)
    let all: [Document] = Document.all(
      of: file, parsed, at: path, schemas: schemas.unique())
    guard settings.compositions[entry].convention == .spring else { return all }
    let profiles = SpringProfiles(of: row, in: settings.compositions[entry])
    return all.compactMap { part in
      var part: Document = part
      part.path = path
      return part.value.map { profiles.activates($0, &found) } == false ? nil : part
    }
  }
}

extension Document {
  /// Nil for a raw file.
  var value: ConfigValue? { if case .value(let value) = content { value } else { nil } }
}
