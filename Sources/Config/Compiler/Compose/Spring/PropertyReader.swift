import ConfigModel

/// Converts one layer to nodes, so that a dotted name and a nested one become the same.
struct PropertyReader {
  private let layer: Int32
  /// The keys of the enclosing maps.
  private var path: [String] = []
  /// Properties whose names have an empty part. They don't nest.
  private var unnested: [PropertyNode] = []
  private var count: Int = 0
  private var error: Diagnostic?

  static func nodes(of document: ConfigValue, layer: Int32, errors: inout [Diagnostic])
    -> [PropertyNode]
  {
    var reader = PropertyReader(layer: layer)
    let nodes: [PropertyNode] = reader.nodes(of: document.members, depth: 0, isLiteral: false)
    if let error: Diagnostic = reader.error { errors.append(error) }
    return nodes + coalesced(reader.unnested)
  }

  private init(layer: Int32) { self.layer = layer }

  /// - Parameter isLiteral: true after a `[`, where names are compared exactly.
  private mutating func nodes(of members: [ConfigValue.Member], depth: Int, isLiteral: Bool)
    -> [PropertyNode]
  {
    var result: [PropertyNode] = []
    result.reserveCapacity(members.count)
    var mayRepeat: Bool = false
    for member in members where error == nil {
      var member: ConfigValue.Member = member
      if member.value.members.contains(where: Self.continuesName) {
        let joined: [ConfigValue.Member] = member.value.members.filter(Self.continuesName).map {
          .init(key: member.key + $0.key, keySpan: $0.keySpan, value: $0.value)
        }
        result += nodes(of: joined, depth: depth, isLiteral: isLiteral)
        member.value.content = .map(member.value.members.filter { !Self.continuesName($0) })
        mayRepeat = true
      }
      var rest: ArraySlice<String> = []
      if member.key.isEmpty || member.key.contains(byte: UInt8(ascii: ".")) {
        rest = PropertyNames.parts(of: member.key)[...]
        guard rest.count > 1 else {
          addUnnested(member)
          continue
        }
        member.key = rest.removeFirst()
        mayRepeat = true
      }
      let node: PropertyNode = node(
        of: member, followedBy: rest, depth: depth + 1, isLiteral: isLiteral)
      if !node.isEmpty { result.append(node) }
    }
    return mayRepeat ? Self.coalesced(result) : result
  }

  /// - Parameter rest: the further parts of a dotted name.
  private mutating func node(
    of member: ConfigValue.Member, followedBy rest: ArraySlice<String>, depth: Int, isLiteral: Bool
  ) -> PropertyNode {
    count += 1
    if depth > CompilerLimits.depth { error = NestedMap.tooDeep(at: member.keySpan) }
    if count > CompilerLimits.lineNames { error = NestedMap.tooMany(at: member.keySpan) }
    let list: String? = PropertyName.list(of: member.key)
    var node = PropertyNode(
      name: member.key,
      identity: isLiteral
        ? ExactText(list ?? member.key) : PropertyName.identity(of: list ?? member.key),
      isListItem: list != nil, layer: layer, keySpan: member.keySpan)
    guard member.value.isMap || !rest.isEmpty else {
      node.value = member.value
      return node
    }
    path.append(member.key)
    let isLiteral: Bool = isLiteral || member.key.contains(byte: UInt8(ascii: "["))
    if let next: String = rest.first {
      let inner = ConfigValue.Member(key: next, keySpan: member.keySpan, value: member.value)
      let child: PropertyNode = self.node(
        of: inner, followedBy: rest.dropFirst(), depth: depth + 1, isLiteral: isLiteral)
      if !child.isEmpty { node.children = [child] }
    } else {
      node.children = nodes(of: member.value.members, depth: depth, isLiteral: isLiteral)
    }
    path.removeLast()
    return node
  }

  private mutating func addUnnested(_ member: ConfigValue.Member) {
    let map = ConfigValue(.map([member]), at: member.keySpan)
    for property in SpringProperties.all(in: map, prefix: path.joined(separator: ".")) {
      unnested.append(node(of: property, followedBy: [], depth: 1, isLiteral: false))
    }
  }

  /// Spring puts no dot before a nested key such as `[0]`.
  private static func continuesName(_ member: ConfigValue.Member) -> Bool {
    member.key.utf8.first == UInt8(ascii: "[")
  }

  /// Joins the nodes that have exactly the same name. The last value wins.
  private static func coalesced(_ nodes: [PropertyNode]) -> [PropertyNode] {
    var result: [PropertyNode] = []
    var positions: [ExactText: Int] = [:]
    var joined: Set<Int> = []
    for node in nodes {
      guard let position: Int = positions[ExactText(node.name)] else {
        positions[ExactText(node.name)] = result.count
        result.append(node)
        continue
      }
      if node.value != nil {
        result[position].value = node.value
        result[position].keySpan = node.keySpan
      }
      result[position].children += node.children
      joined.insert(position)
    }
    for position in joined { result[position].children = coalesced(result[position].children) }
    return result
  }
}
