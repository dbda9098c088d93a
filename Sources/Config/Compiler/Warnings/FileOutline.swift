import ConfigModel

/// The parts of a structured file that `ContentReview` needs.
struct FileOutline: Sendable {
  /// The maps of each document, and the lists that contain maps. Other values, which are most of a file's size, may be null.
  let documents: [ConfigValue]
  /// The warnings that depend on this file alone.
  let warnings: [Diagnostic]
  /// The approximate size in memory.
  let byteCount: Int
  /// True if all spellings of a `PropertyName` mean the same.
  let hasRelaxedNames: Bool

  static let empty = FileOutline()

  private init() {
    documents = []
    warnings = []
    byteCount = 0
    hasRelaxedNames = false
  }

  init(of file: PublishedFile, parsed: ParsedFile) {
    let values: [ConfigValue] =
      switch parsed.content {
      case .value(let value): [value]
      case .documents(let members): members.map(\.value)
      case .raw, .nothing: []
      }
    warnings =
      Array(values.flatMap(MalformedURLs.warnings).prefix(CompilerLimits.lineWarnings))
      + values.flatMap { BooleanWords.warnings(in: $0) }.prefix(CompilerLimits.lineWarnings)
    let isSpring: Bool = file.reading.convention == .spring
    hasRelaxedNames = isSpring
    let whole: [ConfigValue] = isSpring ? values.map(Self.asProperties) : values
    let nodes: Int = whole.reduce(0) { $0 + Self.nodeCount(of: $1) }
    // Only aliases give a file more nodes than bytes. They share their storage, which a copy would expand.
    let isShared: Bool = !isSpring && nodes > file.file.byteCount
    documents = isShared ? whole : whole.map(Self.withoutValues)
    byteCount = (isShared ? file.file.byteCount : nodes) * MemoryLayout<ConfigValue.Member>.stride
  }

  private static func nodeCount(of value: ConfigValue) -> Int {
    switch value.content {
    case .map(let members): members.reduce(1) { $0 + nodeCount(of: $1.value) }
    case .sequence(let items): items.reduce(1) { $0 + ($1.isMap ? nodeCount(of: $1) : 0) }
    case .null, .boolean, .number, .string, .secret: 1
    }
  }

  private static func withoutValues(_ value: ConfigValue) -> ConfigValue {
    switch value.content {
    case .map:
      value.mappingChildren { _, child in withoutValues(child) }
    case .sequence(let items) where items.contains(where: \.isMap):
      ConfigValue(.sequence(items.filter(\.isMap).map(withoutValues)), at: value.span)
    case .sequence, .null, .boolean, .number, .string, .secret:
      ConfigValue(.null, at: value.span)
    }
  }

  /// Nests a Spring document's dotted names, so that all ways to write a property give one path.
  private static func asProperties(_ document: ConfigValue) -> ConfigValue {
    var known: [Diagnostic] = []
    return nested(PropertyReader.nodes(of: document, layer: 0, errors: &known), at: document.span)
  }

  private static func nested(_ nodes: [PropertyNode], at span: SourceSpan) -> ConfigValue {
    let members: [ConfigValue.Member] = nodes.map { node in
      let value: ConfigValue =
        (node.children.isEmpty ? node.value : nil) ?? nested(node.children, at: node.keySpan)
      return ConfigValue.Member(
        key: node.stem, keySpan: node.keySpan,
        value: node.isListItem ? ConfigValue(.sequence([value]), at: node.keySpan) : value)
    }
    return ConfigValue(.map(members), at: span)
  }
}
