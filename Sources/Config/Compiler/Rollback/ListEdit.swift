/// The part of `ValueEdit` for a list. An item is known by its content, wherever it has moved.
struct ListEdit {
  /// The number of documents in an edited one's place that are compared with it, if no field identifies it.
  private static let neighborLimit: Int = 20

  private let old: [ValuePart]
  private let new: [ValuePart]
  /// The indices of each replaced, removed or added item.
  private var parts: [(old: Int?, new: Int?)] = []
  /// The old index of each item that is in both versions, by its new index.
  private var origins: [Int: Int] = [:]

  init(from old: [ValuePart], to new: [ValuePart]) {
    self.old = old
    self.new = new
    let matching = ItemMatching(from: old, to: new, ignoring: ItemMatching.sharedFields(in: old))
    for (index, target) in matching.targets.enumerated() {
      guard let target else { continue }
      origins[target] = index
      if old[index] != new[target] { parts.append((index, target)) }
    }
    for change in matching.changes {
      let removed: [Int] = change.old.filter { matching.targets[$0] == nil }
      let added: [Int] = change.new.filter { origins[$0] == nil }
      parts += (0..<max(removed.count, added.count)).map {
        (removed.dropFirst($0).first, added.dropFirst($0).first)
      }
    }
  }

  func statuses(in later: [ValuePart]) -> [ValueEdit.Status] {
    // A field that the edit has changed identifies no item, since its value is in question.
    var doubtful: Set<ItemMatching.Field> = ItemMatching.sharedFields(in: old).union(
      ItemMatching.sharedFields(in: new))
    for case (let before?, let after?) in parts {
      doubtful.formUnion(
        ItemMatching.fields(of: old[before]).symmetricDifference(
          ItemMatching.fields(of: new[after])))
    }
    let sinceNew = ItemMatching(from: new, to: later, ignoring: doubtful)
    let sinceOld = ItemMatching(from: old, to: later, ignoring: doubtful)
    let fresh: Set<Int> = Set(later.indices).subtracting(sinceNew.targets.compactMap(\.self))
    let freshItems = Set(fresh.map { later[$0] })
    let edits: [ValueEdit.Status] = parts.flatMap { before, after in
      let edit = ValueEdit(from: before.map { old[$0] }, to: after.map { new[$0] })
      if let kept: Int = after.flatMap({ sinceNew.targets[$0] }) {
        return edit.statuses(in: later[kept])
      }
      guard let before else { return edit.statuses(in: nil) }
      if freshItems.contains(old[before]) { return edit.statuses(in: old[before]) }
      if let restored: Int = sinceOld.targets[before], fresh.contains(restored) {
        return edit.statuses(in: later[restored])
      }
      guard let after, case .map = new[after] else { return edit.statuses(in: nil) }
      let place: Range<Int> = sinceNew.changes.first { $0.old.contains(after) }?.new ?? 0..<0
      let answers: [[ValueEdit.Status]] = place.lazy.filter(fresh.contains).prefix(
        Self.neighborLimit
      ).map {
        edit.statuses(in: later[$0])
      }
      // If it is unclear which document is the edited one, the change must not pass for undone.
      return answers.first { $0.contains(.present) }
        ?? (answers.count == 1 ? answers[0] : edit.statuses(in: nil))
    }
    return edits + order(in: sinceNew.targets)
  }

  /// Returns the status of the items' order; nothing if the edit has kept it.
  private func order(in targets: [Int?]) -> [ValueEdit.Status] {
    func isAscending(_ indices: [Int]) -> Bool { zip(indices, indices.dropFirst()).allSatisfy(<) }
    let asEdited: [Int] = origins.keys.sorted()
    let asBefore: [Int] = origins.sorted { $0.value < $1.value }.map(\.key)
    guard asEdited != asBefore else { return [] }
    if isAscending(asEdited.compactMap { targets[$0] }) { return [.present] }
    return [isAscending(asBefore.compactMap { targets[$0] }) ? .undone : .conflicting]
  }
}

/// Finds each item of a list in another version: in its place, moved, or with some fields edited.
private struct ItemMatching {
  struct Field: Hashable {
    let name: [UInt8]
    let value: ValuePart
  }

  let changes: [Alignment.Change]
  /// The new index of each old item; nil if it is gone.
  private(set) var targets: [Int?]

  /// - Parameter ignored: the fields that identify no item, including all that several old items have.
  init(from old: [ValuePart], to new: [ValuePart], ignoring ignored: Set<Field>) {
    changes = Alignment(from: old, to: new).changes
    targets = changes.targets(count: old.count)
    var free: [ValuePart: [Int]] = Dictionary(grouping: changes.flatMap(\.new).reversed()) {
      new[$0]
    }
    for index in changes.flatMap(\.old) { targets[index] = free[old[index]]?.popLast() }
    var owners: [Field: Int] = [:]
    for index in old.indices where targets[index] == nil {
      for field in Self.fields(of: old[index]).subtracting(ignored) { owners[field] = index }
    }
    // Two documents are the same item if they share a field that no other item had. More shared fields win.
    var pairs: [(shared: Int, old: Int, new: Int)] = []
    for target in free.values.joined() {
      let fields: Set<Field> = Self.fields(of: new[target])
      pairs += fields.compactMap { owners[$0] }.map {
        (fields.intersection(Self.fields(of: old[$0])).count, $0, target)
      }
    }
    var taken: Set<Int> = []
    for pair in pairs.sorted(by: { ($1.shared, $0.old, $0.new) < ($0.shared, $1.old, $1.new) })
    where targets[pair.old] == nil && taken.insert(pair.new).inserted {
      targets[pair.old] = pair.new
    }
  }

  static func sharedFields(in items: [ValuePart]) -> Set<Field> {
    var seen: Set<Field> = []
    return Set(items.flatMap(fields).filter { !seen.insert($0).inserted })
  }

  static func fields(of item: ValuePart) -> Set<Field> {
    guard case .map(let members) = item else { return [] }
    return Set(members.map { Field(name: $0.key, value: $0.value) })
  }
}
