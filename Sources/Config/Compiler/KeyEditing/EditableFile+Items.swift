import ConfigModel

/// Edits within the items of a list, which keep the items' comments and layout.
extension EditableFile {
  private typealias Pair = (index: Int, successor: ConfigValue)

  /// The most changed items that are compared with each other. More are paired by their position.
  private static let comparedItemLimit: Int = 200
  /// The most items that gain or lose members in place, since each costs a parse. Further ones are replaced.
  private static let reshapedItemLimit: Int = 25

  /// Returns the file in which the items of a list have the content of their successors in another list.
  ///
  /// - Returns: nil unless both values are lists. Adding, removing and moving items is left to `ListLayout`.
  func updatingItems(at keys: [String], toward list: ConfigValue) -> EditableFile? {
    guard case .sequence(let items)? = value(at: keys)?.content,
      case .sequence(let wanted) = list.content
    else { return nil }
    let pairs: [Pair] = Self.successors(of: items, among: wanted)
    let edits: [Edit] = pairs.flatMap { scalarEdits(from: items[$0.index], to: $0.successor) }
    let file: EditableFile = applying(edits, within: keys) ?? self
    let updated: [ConfigValue] = file.value(at: keys)?.asList ?? []
    return pairs.filter { !updated[$0.index].isEquivalent(to: $0.successor) }
      .prefix(Self.reshapedItemLimit).reduce(file) { file, pair in
        // An item that can't be edited, such as an alias, is replaced as a whole later.
        (try? file.updating(keys + [String(pair.index)], to: pair.successor)) ?? file
      }
  }

  /// Pairs the items that differ: maps by their equal members, and the rest if they have the same position.
  private static func successors(of items: [ConfigValue], among wanted: [ConfigValue]) -> [Pair] {
    let isKept: (Int) -> Bool = {
      $0 < min(items.count, wanted.count) && items[$0].isEquivalent(to: wanted[$0])
    }
    var gone: [Int] = items.indices.filter { !isKept($0) }
    var new: [Int] = wanted.indices.filter { !isKept($0) }.filter { position in
      gone.firstIndex { items[$0].isEquivalent(to: wanted[position]) }.map { gone.remove(at: $0) }
        == nil
    }
    var pairs: [Pair] = []
    for position in new.count <= comparedItemLimit ? new : [] {
      func likeness(of index: Int) -> Int {
        wanted[position].members.count { items[index][$0.key]?.isEquivalent(to: $0.value) == true }
      }
      guard let best: Int = gone.map(likeness).max(), best > 0,
        let index: Int = (gone.filter { $0 == position } + gone).first(where: {
          likeness(of: $0) == best
        })
      else { continue }
      pairs.append((index, wanted[position]))
      gone.removeAll { $0 == index }
      new.removeAll { $0 == position }
    }
    return pairs + Set(new).intersection(gone).sorted().map { ($0, wanted[$0]) }
  }

  /// Returns the replacements of the scalars that two values have at the same paths.
  private func scalarEdits(from old: ConfigValue, to new: ConfigValue) -> [Edit] {
    switch (old.content, new.content) {
    case (.map, .map):
      return old.members.flatMap { member in
        new[member.key].map { scalarEdits(from: member.value, to: $0) } ?? []
      }
    case (.string, .string), (.number, .number), (.boolean, .boolean):
      guard !old.isEquivalent(to: new) else { return [] }
      let place: Range<Int> = range(of: old)
      return [
        (place, ValueSpelling(format: format).spellings(of: new, replacing: text.bytes[place])[0])
      ]
    default: return []
    }
  }

  /// Returns nil if the edits overlap, as those of aliases do, or change the file's structure or other values.
  private func applying(_ edits: [Edit], within keys: [String]) -> EditableFile? {
    let ranges: [Range<Int>] = edits.map(\.range).sorted { $0.lowerBound < $1.lowerBound }
    guard !edits.isEmpty,
      zip(ranges, ranges.dropFirst()).allSatisfy({ $0.upperBound < $1.lowerBound }),
      let changed: EditableFile = try? with(content: Self.applying(edits, to: text.bytes)),
      changed.leaves.map(\.path) == leaves.map(\.path),
      changed.scalars(besides: [keys]) == scalars(besides: [keys])
    else { return nil }
    return changed
  }

  private func updating(_ keys: [String], to new: ConfigValue) throws(Problem) -> EditableFile {
    let old: ConfigValue? = value(at: keys)
    guard old?.isEquivalent(to: new) != true else { return self }
    guard let members: [ConfigValue.Member] = old?.members, !members.isEmpty, !new.members.isEmpty
    else { return try setting(keys, toPlain: new) }
    var file: EditableFile = self
    for member in new.members { file = try file.updating(keys + [member.key], to: member.value) }
    for member in members where new[member.key] == nil {
      file = try file.removing(keys + [member.key])
    }
    return file
  }
}
