/// A three-way merge of a generated settings file with an operator's edits.
enum LineMerge {
  /// The changes to a text: the lines that are removed, and those inserted before each line.
  private struct Edits {
    var removed: Set<Int> = []
    var inserted: [Int: [Substring]] = [:]

    init(from base: [Substring], to changed: [Substring]) {
      var added: Set<Int> = []
      for change in changed.difference(from: base) {
        switch change {
        case .remove(let offset, _, _): removed.insert(offset)
        case .insert(let offset, _, _): added.insert(offset)
        }
      }
      var position: Int = 0
      for (offset, line) in changed.enumerated() {
        if added.contains(offset) {
          inserted[position, default: []].append(line)
        } else {
          while removed.contains(position) { position += 1 }
          position += 1
        }
      }
    }
  }

  /// Returns `base` with the changes of both sides; nil if they change the same place differently.
  static func merge(base: String, edited: String, generated: String) -> String? {
    guard generated != base else { return edited }
    let lines: [[Substring]] = [base, edited, generated].map {
      $0.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    }
    let own = Edits(from: lines[0], to: lines[1])
    let new = Edits(from: lines[0], to: lines[2])
    var result: [Substring] = []
    for index in 0...lines[0].count {
      let isRemoved: [Bool] = [own, new].map { $0.removed.contains(index) }
      let isContested: Bool =
        !isRemoved.contains(false) || own.inserted[index] != nil && new.inserted[index] != nil
      guard !isContested || own.inserted[index] == new.inserted[index] else { return nil }
      result += own.inserted[index] ?? new.inserted[index] ?? []
      if index < lines[0].count, !isRemoved.contains(true) { result.append(lines[0][index]) }
    }
    return result.joined(separator: "\n")
  }
}
