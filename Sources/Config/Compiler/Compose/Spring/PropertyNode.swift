import ConfigModel

/// A part of a Spring property's name, between two dots. Unlike a key, it can have both a value and children.
struct PropertyNode {
  var name: String
  /// The identity of the name, or of its list if it has an index.
  var identity: ExactText
  var isListItem: Bool
  /// The layer that set the value, or the whole list item.
  var layer: Int32
  var keySpan: SourceSpan
  /// Never a map.
  var value: ConfigValue?
  var children: [PropertyNode] = []

  var isEmpty: Bool { value == nil && children.isEmpty }

  /// The name without an index.
  var stem: String { PropertyName.list(of: name) ?? name }

  /// Returns nested maps with the keys that `PropertyNames` describes.
  static func map(of nodes: [PropertyNode], at span: SourceSpan) -> ConfigValue {
    var members: [ConfigValue.Member] = []
    members.reserveCapacity(nodes.count)
    for node in nodes {
      if node.value?.isNull != false, !node.children.isEmpty {
        members.append(
          .init(
            key: node.name, keySpan: node.keySpan, value: map(of: node.children, at: node.keySpan)))
      } else {
        node.appendValues(named: node.name, to: &members)
      }
    }
    return ConfigValue(.map(members), at: span)
  }

  /// A null is an empty string, unless it is only the heading of other properties.
  private func appendValues(named key: String, to members: inout [ConfigValue.Member]) {
    if let value, !value.isNull || children.isEmpty {
      members.append(
        .init(
          key: key, keySpan: keySpan,
          value: value.isNull ? ConfigValue(.string(""), at: value.span) : value))
    }
    for child in children { child.appendValues(named: key + "." + child.name, to: &members) }
  }
}
