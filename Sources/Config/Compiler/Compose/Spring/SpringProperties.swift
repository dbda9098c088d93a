import ConfigModel

/// The merge of Spring's property sources. A property keeps the spelling of the lowest layer that has it,
/// so an override changes its value and not its key.
struct SpringProperties {
  typealias Property = PropertyNames.Property

  private var layer: Int32 = 0
  private var slips: [Diagnostic] = []

  /// Returns the properties of a document, in its order.
  ///
  /// - Parameter isWanted: returns false for a name that is skipped with all names below it.
  static func all(
    in value: ConfigValue, prefix: String = "", where isWanted: (String) -> Bool = { _ in true }
  ) -> [Property] {
    value.members.flatMap { member -> [Property] in
      let name: String =
        prefix + (prefix.isEmpty || member.key.hasPrefix("[") ? "" : ".") + member.key
      guard isWanted(name) else { return [] }
      return member.value.isMap
        ? all(in: member.value, prefix: name, where: isWanted)
        : [Property(key: name, keySpan: member.keySpan, value: member.value)]
    }
  }

  static func merge(
    _ layers: [ConfigValue], slips: inout [Diagnostic], _ errors: inout [Diagnostic]
  ) -> ConfigValue {
    var merger = SpringProperties()
    var merged: [PropertyNode] = []
    for document in layers {
      merger.layer += 1
      var own: [PropertyNode] = PropertyReader.nodes(
        of: document, layer: merger.layer, errors: &errors)
      for condition in SpringProfiles.conditions { remove(condition[...], from: &own) }
      merger.lay(own, over: &merged)
    }
    slips += merger.slips.mostRelevant(CompilerLimits.diagnosticsPerFile)
    return PropertyNode.map(of: merged, at: layers[layers.count - 1].span)
  }

  private static func remove(_ path: ArraySlice<ExactText>, from nodes: inout [PropertyNode]) {
    for index in nodes.indices.reversed() where nodes[index].identity == path.first {
      if path.count == 1 {
        nodes[index].value = nil
      } else {
        remove(path.dropFirst(), from: &nodes[index].children)
      }
      if nodes[index].isEmpty { nodes.remove(at: index) }
    }
  }

  private mutating func lay(_ high: [PropertyNode], over low: inout [PropertyNode]) {
    guard !high.isEmpty else { return }
    guard !low.isEmpty else {
      low = high
      return
    }
    var inherited = [ExactText: (position: Int, isOnly: Bool)](minimumCapacity: low.count)
    for index in low.indices
    where inherited.updateValue((index, true), forKey: low[index].identity) != nil {
      inherited[low[index].identity]?.isOnly = false
    }
    var added: [PropertyNode] = []
    var contested: [ExactText: [PropertyNode]] = [:]
    for node in high {
      guard let (position, isOnly) = inherited[node.identity] else {
        added.append(node)
        continue
      }
      if isOnly, !node.isListItem, ExactText(low[position].name) == ExactText(node.name) {
        lay(node, over: &low[position])
      } else {
        contested[node.identity, default: []].append(node)
      }
    }
    if !contested.isEmpty {
      let rivals: [ExactText: [PropertyNode]] = Dictionary(grouping: low, by: \.identity)
      low.removeAll { contested[$0.identity] != nil }
      for (identity, nodes) in contested.sorted(by: { $0.key < $1.key }) {
        low += lay(spellings: nodes, over: rivals[identity] ?? [])
      }
    }
    low += added
  }

  private mutating func lay(_ high: PropertyNode, over low: inout PropertyNode) {
    if let value: ConfigValue = high.value {
      if let inherited: ConfigValue = low.value {
        slips += OverrideSlips.find(
          in: value, namedAt: high.keySpan, over: inherited, namedAt: low.keySpan, by: .spring)
      }
      low.value = high.value
      low.keySpan = high.keySpan
      low.layer = layer
    }
    lay(high.children, over: &low.children)
  }

  /// Merges nodes that all have one identity: spellings of a name, or items of a list.
  private mutating func lay(spellings high: [PropertyNode], over low: [PropertyNode])
    -> [PropertyNode]
  {
    let own = Set(high.map { ExactText($0.stem) })
    // If the layer has the inherited spelling as well, it means two names.
    let isRepeated: Bool = low.contains { $0.layer == layer }
    let known = Set(low.map { ExactText($0.stem) })
    var result: [PropertyNode] = low
    var added: [PropertyNode] = []
    for var node in high {
      if own.count == 1, own.isDisjoint(with: known), !isRepeated,
        let original = low.first(where: { node.mayOverride($0) })
      {
        slips.append(
          Diagnostic(
            .keyRespelled, .note, at: node.keySpan,
            "'\(node.stem)' is published as '\(original.stem)'",
            related: [.init(original.keySpan, "a lower layer spells it that way")]))
        node.name = original.stem + node.name.dropFirst(node.stem.count)
      }
      if !node.isListItem,
        let same: Int = low.firstIndex(where: { ExactText($0.name) == ExactText(node.name) })
      {
        lay(node, over: &result[same])
      } else {
        added.append(node)
      }
    }
    displace(from: &result, by: high, suspect: nil)
    return result + added
  }

  /// Removes the values of lower layers that `high` sets under another spelling. A list goes as a whole.
  ///
  /// - Parameter suspect: two enclosing names that differ in their words.
  private mutating func displace(
    from low: inout [PropertyNode], by high: [PropertyNode], suspect: (new: String, old: String)?
  ) {
    var lists: Set<ExactText> = []
    let rivals: [ExactText: [PropertyNode]] = Dictionary(
      grouping: high.filter { !$0.isListItem || lists.insert($0.identity).inserted }, by: \.identity
    )
    for index in low.indices {
      for node in rivals[low[index].identity] ?? [] {
        let old: PropertyNode = low[index]
        let suspect =
          suspect
          ?? (PropertyName.hasSameWords(node.stem, as: old.stem) ? nil : (node.stem, old.stem))
        if !node.isListItem, !old.isListItem {
          displace(from: &low[index].children, by: node.children, suspect: suspect)
        }
        guard old.layer < layer, old.isSet, node.isSet else { continue }
        low[index].value = nil
        if old.isListItem { low[index].children = [] }
        guard let suspect else { continue }
        slips.append(
          Diagnostic(
            .keyRespelled, .warning, at: node.keySpan,
            "'\(suspect.new)' replaces '\(suspect.old)', which Spring takes for the same name",
            hint: "to override it, write '\(suspect.old)'; to keep both, set both in this file",
            related: [.init(old.keySpan, "this property is not published")]))
      }
    }
    low.removeAll(where: \.isEmpty)
  }
}

extension PropertyNode {
  /// True if the node gives its name a value, or a part of a list.
  fileprivate var isSet: Bool { value != nil || isListItem && !isEmpty }

  /// A class `Order` is not the package `order`, so both must be values, or both must have children.
  fileprivate func mayOverride(_ other: PropertyNode) -> Bool {
    (isSet && other.isSet || !children.isEmpty && !other.children.isEmpty)
      && PropertyName.hasSameWords(stem, as: other.stem)
  }
}
