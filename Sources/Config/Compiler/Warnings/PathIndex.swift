import ConfigModel

/// The paths of the settings in some files, as a tree. All items of a list share one node.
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
  /// See `FileOutline.hasRelaxedNames`. It holds for the file that is being added.
  private var hasRelaxedNames: Bool = false

  init(of files: [FileOutline]) {
    for (index, file) in files.enumerated() {
      hasRelaxedNames = file.hasRelaxedNames
      for document in file.documents { add(document, of: Int32(index)) }
    }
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
  private mutating func add(_ value: ConfigValue, of file: Int32, below parent: Int = 0) {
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
    let edge = Edge(
      parent: parent, name: hasRelaxedNames ? PropertyName.identity(of: name) : ExactText(name))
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
