import Checkout
package import Compiler
import Reconciler
package import RecordModel
import Records

/// The differences between two prefixes as they are live, each in the cluster of the group that publishes it.
package struct LiveComparison: Sendable {
  package struct Difference: Sendable {
    /// The key under the second prefix.
    package let key: String
    package let first: VisibleValue?
    package let second: VisibleValue?
    package let types: TypeChange?
    /// True if a value is hidden. The key is then listed whether or not the values are equal.
    package let isHidden: Bool
  }

  /// The keys under one prefix, by their relative names.
  private struct Side: Sendable {
    let path: ConfigPath
    let context: String?
    var values: [[UInt8]: [UInt8]] = [:]
    /// Nil if the user may not read them.
    var marks: [[UInt8]: TypeMark]?
    var lineage: SourceLineage = .init()

    func key(_ name: [UInt8]) -> [UInt8] { Array(path.text.utf8) + name }

    func hasSecret(_ name: [UInt8]) -> Bool {
      values[name].map { Redactor.Value(stored: $0) == .encrypted } == true
        || lineage.hasSecret(at: key(name))
    }

    func type(of name: [UInt8]) -> TypeMark? {
      guard let marks, let value: [UInt8] = values[name] else { return nil }
      return TypeMark.type(of: value, mark: marks[name])
    }
  }

  /// Sorted by key.
  package private(set) var differences: [Difference] = []
  /// The prefixes, each with its context if it has one.
  package let labels: [String]

  /// - Throws: `OperationError` if no cluster that responds publishes keys under a prefix.
  package init(_ first: String, _ second: String, in group: ClusterGroup) async throws {
    let heads: @Sendable (ClusterSession) async throws -> [CommitRecord] = {
      try await $0.records.statuses().compactMap(\.headRecord)
    }
    let own: [CommitRecord] = try await group.current.read(heads)
    let others = await group.askOthers(heads)
    let clusters = [(cluster: group.current, answer: own)] + others.answers
    var sides: [Side] = []
    for prefix in [first, second] {
      sides.append(try await Self.side(of: prefix, among: clusters, gaps: others.gaps))
    }
    labels = sides.map { $0.path.inside + ($0.context.map { " in context " + $0 } ?? "") }
    differences = Self.compare(sides[0], with: sides[1])
  }

  private static func side(
    of prefix: String, among clusters: [(cluster: any ClusterConnection, answer: [CommitRecord])],
    gaps: [ClusterGroup.Gap]
  ) async throws -> Side {
    for selection in KeySelection.prefixes(for: prefix) {
      let path: ConfigPath = ConfigPath(key: selection.prefix).folder
      for (cluster, heads) in clusters
      where heads.contains(where: {
        $0.path.overlaps(path) && $0.scope.only.overlaps(prefix: path.inside)
      }) {
        let side: Side = try await cluster.read { try await read(path, from: $0) }
        if !side.values.isEmpty { return side }
      }
    }
    throw OperationError(
      .unknown,
      (["no \(gaps.isEmpty ? "" : "reachable ")source publishes keys under '\(oneLine(prefix))'"]
        + gaps.map { "context \($0.context ?? "?") is unreachable: \($0.reason)" }).joined(
          separator: "; "))
  }

  private static func read(_ path: ConfigPath, from session: ClusterSession) async throws -> Side {
    var side = Side(path: path, context: session.context)
    var start: [UInt8] = Array(path.inside.utf8)
    var span: ([UInt8]) -> KeySpan = { KeySpan(prefix: $0) }
    var items: [(key: [UInt8], value: [UInt8])]
    do {
      items = try await session.visibleItems(span(start))
    } catch  where session.isDenial(error) {
      // A refusal would have the exit code of a difference.
      throw OperationError(.unknown, "can't compare \(path.inside): \(error)")
    }
    if items.isEmpty {
      start = side.key([])
      span = { KeySpan(key: $0) }
      // A user who may read the prefix need not be allowed to read a key of its name.
      do { items = try await session.visibleItems(span(start)) } catch
        where session.isDenial(error)
      { return side }
    }
    let length: Int = side.key([]).count
    for (key, value) in items where !ReservedKeys.contains(key) {
      side.values[Array(key.dropFirst(length))] = value
    }
    do {
      let marks = try await session.visibleItems(span(TypeMark.key(for: start)))
      side.marks = marks.reduce(into: [:]) {
        $0[Array($1.key.dropFirst(TypeMark.prefix.utf8.count + length))] = TypeMark(
          stored: $1.value)
      }
    } catch  where session.isDenial(error) {
      side.marks = nil
    }
    side.lineage = try await session.records.lineage(of: [], andHeadsOf: session.records.sources())
    return side
  }

  private static func compare(_ first: Side, with second: Side) -> [Difference] {
    let names: [[UInt8]] = Set(first.values.keys).union(second.values.keys).sorted {
      $0.lexicographicallyPrecedes($1)
    }
    // A plain value beside a secret of the same name may be a copy of it.
    let shown: [[VisibleValue?]] = Redactor { first.hasSecret($0) || second.hasSecret($0) }.redact(
      names.map { name in
        (name, [first, second].map { $0.values[name].map(Redactor.Value.init(stored:)) })
      },
      as: .parallel)
    return zip(names, shown).compactMap { name, values in
      let stored: [[UInt8]?] = [first.values[name], second.values[name]]
      let isHidden: Bool =
        first.hasSecret(name) || second.hasSecret(name) || values.map { $0?.bytes } != stored
      var types: TypeChange?
      if !isHidden, let old: TypeMark = first.type(of: name),
        let new: TypeMark = second.type(of: name),
        old != new, stored[0] == stored[1]
      {
        types = TypeChange(old: old, new: new)
      }
      guard isHidden || types != nil || stored[0] != stored[1] else { return nil }
      return Difference(
        key: String(decoding: second.key(name), as: UTF8.self), first: values[0], second: values[1],
        types: types, isHidden: isHidden)
    }
  }
}
