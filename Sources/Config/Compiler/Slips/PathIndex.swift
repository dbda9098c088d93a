import ConfigModel

/// The paths of the settings in all files, as a tree. All items of a list share one node.
struct PathIndex {
  struct Node {
    let parent: Int
    let name: String
    let identity: ExactText
    /// The first place with this path.
    let span: SourceSpan
    let isMap: Bool
    /// The indices of the files that have the path, ascending.
    var files: [Int32] = []
    var children: [Int] = []
  }

  private struct Edge: Hashable {
    let parent: Int
    let name: ExactText
  }

  /// The name of the node for a list's items. No file can contain it.
  static let item: String = "\0"
  /// The most paths that are indexed. Further ones are not checked.
  private static let limit: Int = 500_000

  /// The root comes first.
  private(set) var nodes: [Node] = [
    Node(parent: 0, name: "", identity: ExactText(""), span: SourceSpan(file: ""), isMap: true)
  ]
  private var edges: [Edge: Int] = [:]
  /// The files in which all spellings of a `PropertyName` mean the same.
  private let relaxedFiles: Set<String>

  init(relaxedFiles: Set<String>) { self.relaxedFiles = relaxedFiles }

  /// Returns what identifies a name within its map.
  private func identity(of name: String, at span: SourceSpan) -> ExactText {
    !relaxedFiles.isEmpty && relaxedFiles.contains(span.file)
      ? PropertyName.identity(of: name) : ExactText(name)
  }

  func child(of parent: Int, namedLike node: Int) -> Int? {
    edges[Edge(parent: parent, name: nodes[node].identity)]
  }

  /// Returns the path as people write it, such as `hosts[].name`.
  func text(of node: Int) -> String {
    guard node != 0 else { return "" }
    let start: String = text(of: nodes[node].parent)
    let name: String = nodes[node].name
    return name == Self.item ? start + "[]" : start.isEmpty ? name : start + "." + name
  }

  /// Adds the paths in a value. Files must come in the order of their indices.
  mutating func add(_ value: ConfigValue, of file: Int32, below parent: Int = 0) {
    switch value.content {
    case .map(let members):
      for member in members {
        add(member.value, named: member.key, at: member.keySpan, of: file, below: parent)
      }
    case .sequence(let items):
      for item in items where item.isMap {
        add(item, named: Self.item, at: item.span, of: file, below: parent)
      }
    case .null, .boolean, .number, .string, .secret: break
    }
  }

  private mutating func add(
    _ value: ConfigValue, named name: String, at span: SourceSpan, of file: Int32, below parent: Int
  ) {
    let edge = Edge(parent: parent, name: identity(of: name, at: span))
    let node: Int = edges[edge] ?? nodes.count
    if node == nodes.count {
      guard node < Self.limit else { return }
      edges[edge] = node
      nodes[parent].children.append(node)
      nodes.append(
        Node(parent: parent, name: name, identity: edge.name, span: span, isMap: value.isMap))
    }
    if nodes[node].files.last != file { nodes[node].files.append(file) }
    add(value, of: file, below: node)
  }
}
