import ConfigModel

/// Warnings about a setting that only one of some files has, and that is one letter or one level from a setting that
/// the others do have. They quote no values.
struct NearPaths {
  /// The most names in one map that are compared with each other. Beyond that, its names are data.
  private static let siblingLimit: Int = 1_000
  /// The most comparisons in all. Further settings are not checked.
  private static let stepLimit: Int = 2_000_000
  /// The most maps in which other files may have a name that is reported as misplaced. A name such as `enabled` fits anywhere.
  private static let placeLimit: Int = 2

  private(set) var warnings: [Diagnostic] = []
  private let index: PathIndex
  private var stepsLeft: Int = NearPaths.stepLimit
  /// The nodes with each name.
  private var places: [ExactText: [Int]] = [:]
  /// The outline of each node's name.
  private var outlines: [Spelling.Outline] = []
  private let lowerLayers: (Int32) -> Set<Int32>
  /// The start of the message about a path that the other files lack.
  private let absence: String

  /// Compares an override with its lower layers.
  init(in override: FileOutline, over layers: [FileOutline]) {
    let own = Int32(layers.count)
    self.init(
      in: layers + [override], checking: own..<own + 1, absence: "no lower layer has",
      lowerLayers: { $0 == own ? Set(0..<own) : [] })
  }

  /// Compares files with each other.
  ///
  /// - Parameter lowerLayers: returns the indices of the files that a file overrides.
  init(among files: [FileOutline], lowerLayers: @escaping (Int32) -> Set<Int32>) {
    self.init(
      in: files, checking: 0..<Int32(files.count), absence: "no related file has",
      lowerLayers: lowerLayers)
  }

  private init(
    in files: [FileOutline], checking checked: Range<Int32>, absence: String,
    lowerLayers: @escaping (Int32) -> Set<Int32>
  ) {
    self.lowerLayers = lowerLayers
    self.absence = absence
    index = PathIndex(of: files)
    let nodes: [PathIndex.Node] = index.nodes
    // Everything below a new name is new as well, so only the outermost is compared.
    let unique: [Int] = nodes.indices.filter {
      nodes[$0].files.count == 1 && nodes[nodes[$0].parent].files.count != 1
        && checked.contains(nodes[$0].files[0])
    }
    guard !unique.isEmpty else { return }
    outlines = nodes.map { Spelling.Outline(of: $0.name) }
    places = Dictionary(grouping: nodes.indices) { nodes[$0].identity }
    for node in unique where stepsLeft > 0 && nodes[node].name != PathIndex.item {
      let lower: Set<Int32> = lowerLayers(nodes[node].files[0])
      let documents: [ConfigValue] = files[Int(nodes[node].files[0])].documents
      if let warning: Diagnostic = misspelling(node, in: documents, over: lower)
        ?? misplacement(node, in: documents, over: lower)
      {
        warnings.append(warning)
      }
    }
  }

  // MARK: - One letter

  private mutating func misspelling(
    _ node: Int, in documents: [ConfigValue], over lower: Set<Int32>
  ) -> Diagnostic? {
    let own: PathIndex.Node = index.nodes[node]
    let siblings: [Int] = index.nodes[own.parent].children
    guard siblings.count <= Self.siblingLimit else { return nil }
    stepsLeft -= siblings.count
    let candidates: [Int] = siblings.filter { sibling in
      guard outlines[node].mayBeSlip(for: outlines[sibling]) else { return false }
      let other: PathIndex.Node = index.nodes[sibling]
      return sibling != node && other.files != own.files
        && Spelling.isSlip(own.name, for: other.name)
        && (isInherited(sibling, from: lower) || isTypo(node, for: sibling))
        && !hasBoth(node, and: sibling, in: documents)
    }
    guard
      let meant: Int = candidates.max(by: {
        index.nodes[$0].files.count < index.nodes[$1].files.count
      })
    else { return nil }
    let name: String = index.nodes[meant].name
    // Letters are dropped more often than they are added.
    let isLonger: Bool =
      index.nodes[meant].files.count == 1
      && own.name.count(where: \.isLetter) > name.count(where: \.isLetter)
    return Diagnostic(
      .keyMisspelled, .warning, at: own.span,
      isInherited(meant, from: lower)
        ? "'\(own.name)' overrides nothing" : "\(absence) '\(index.text(of: node))'",
      hint:
        "did you mean '\(index.text(of: meant))'\(isLonger ? ", or is that the misspelled name" : "")?",
      related: [.init(index.nodes[meant].span, "'\(name)' is defined here")])
  }

  /// Compares a name with one in files that its file doesn't override.
  private func isTypo(_ node: Int, for sibling: Int) -> Bool {
    let own: PathIndex.Node = index.nodes[node]
    let other: PathIndex.Node = index.nodes[sibling]
    let names: [String] = [own.name, other.name].map { PropertyName.identity(of: $0).description }
    // The layers that override this file are the ones that differ from it.
    guard own.isMap == other.isMap,
      !other.files.allSatisfy({ lowerLayers($0).contains(own.files[0]) })
    else { return false }
    guard definitionCount(of: sibling) == 1 else { return true }
    // One service stands against another. They may differ in plurals and in style, and a pair gets one warning.
    return names[0] != names[1] && names[0] + "s" != names[1] && names[1] + "s" != names[0]
      && (other.files.count > 1 || (own.name.count, sibling) < (other.name.count, node))
  }

  // MARK: - One level

  private mutating func misplacement(
    _ node: Int, in documents: [ConfigValue], over lower: Set<Int32>
  ) -> Diagnostic? {
    let own: PathIndex.Node = index.nodes[node]
    let others: [Int] = places[own.identity] ?? []
    stepsLeft -= others.count
    // An empty default, such as `podAnnotations: {}`, has room for anything.
    let isInEmptyDefault: Bool =
      own.parent != 0 && isInherited(own.parent, from: lower)
      && index.nodes[own.parent].children.allSatisfy { index.nodes[$0].files == own.files }
    guard !isInEmptyDefault else { return nil }
    let maps = Set(others.filter { $0 != node }.map { index.nodes[index.nodes[$0].parent].name })
    let candidates: [Int] = others.filter { other in
      other != node && maps.count <= Self.placeLimit
        && isOneLevel(from: own.parent, to: index.nodes[other].parent)
        && isKnown(node, at: other, over: lower) && !hasBoth(node, and: other, in: documents)
    }
    if !candidates.isEmpty { return warning(of: node, meaning: candidates) }
    // A new map may wrap what a lower layer has without it.
    let unwrapped: [Int] = own.children.compactMap { child in
      index.child(of: own.parent, namedLike: child).flatMap {
        isInherited($0, from: lower) && isKnown(child, at: $0, over: lower)
          && !hasBoth(node, and: $0, in: documents) ? $0 : nil
      }
    }
    guard own.parent == 0, let first: Int = unwrapped.first, unwrapped.count == own.children.count,
      places[index.nodes[first].identity]?.count == 2, others.count == 1
    else { return nil }
    return warning(of: own.children[0], meaning: [first])
  }

  private func warning(of node: Int, meaning candidates: [Int]) -> Diagnostic {
    Diagnostic(
      .keyMisplaced, .warning, at: index.nodes[node].span,
      "\(absence) '\(index.text(of: node))'",
      hint: "did you mean "
        + candidates.prefix(Self.placeLimit).map { "'\(index.text(of: $0))'" }.joined(
          separator: " or ") + "?",
      related: [.init(index.nodes[candidates[0]].span, "it is defined here")])
  }

  /// Returns true if one map is directly inside the other, or is an item of a list that is.
  private func isOneLevel(from first: Int, to second: Int) -> Bool {
    [(first, second), (second, first)].contains { inner, outer in
      let named: Int = index.nodes[inner].name == PathIndex.item ? index.nodes[inner].parent : inner
      return named != 0 && index.nodes[named].parent == outer
    }
  }

  /// Returns true if a lower layer, or several other files, have all that is in a node at another place.
  private func isKnown(_ node: Int, at other: Int, over lower: Set<Int32>) -> Bool {
    let own: PathIndex.Node = index.nodes[node]
    guard own.isMap == index.nodes[other].isMap,
      isInherited(other, from: lower)
        || index.nodes[other].files.count(where: { $0 != own.files[0] }) > 1
    else { return false }
    return isContained(node, in: other)
  }

  private func isContained(_ node: Int, in other: Int) -> Bool {
    index.nodes[other].children.isEmpty
      || index.nodes[node].children.allSatisfy { child in
        index.child(of: other, namedLike: child).map { isContained(child, in: $0) } ?? false
      }
  }

  // MARK: - Files

  /// Returns 1 if all files with a path inherit it from one of them, and otherwise more.
  private func definitionCount(of node: Int) -> Int {
    index.nodes[node].files.lazy.filter { !isInherited(node, from: lowerLayers($0)) }.prefix(2)
      .reduce(0) { count, _ in count + 1 }
  }

  private func isInherited(_ node: Int, from lower: Set<Int32>) -> Bool {
    !lower.isEmpty && index.nodes[node].files.contains(where: lower.contains)
  }

  /// Returns true if the maps that have one path also have the other, so that their author means both.
  private func hasBoth(_ node: Int, and other: Int, in documents: [ConfigValue]) -> Bool {
    guard index.nodes[other].files.contains(index.nodes[node].files[0]) else { return false }
    let paths: [[String]] = [node, other].map { start in
      sequence(first: start) { index.nodes[$0].parent }.prefix { $0 != 0 }.map {
        index.nodes[$0].name
      }.reversed()
    }
    let shared: Int = zip(paths[0], paths[1]).prefix { $0 == $1 }.count
    guard paths[0][..<shared].contains(PathIndex.item) else { return true }
    return Self.values(at: paths[0][..<shared], in: documents).allSatisfy { map in
      Self.values(at: paths[0][shared...], in: [map]).isEmpty
        || !Self.values(at: paths[1][shared...], in: [map]).isEmpty
    }
  }

  private static func values(at path: ArraySlice<String>, in roots: [ConfigValue]) -> [ConfigValue]
  {
    path.reduce(roots) { values, name in
      name == PathIndex.item ? values.flatMap(\.asList) : values.compactMap { $0[name] }
    }
  }
}
