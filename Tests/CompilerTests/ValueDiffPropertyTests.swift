import TestSupport
import Testing

@testable import Compiler

/// Checks with seeded random values that applying a diff to the old value gives the new one.
struct ValueDiffPropertyTests {
  private static let unlimited: DiffLimits = DiffLimits(
    contextLines: 2, lines: 100_000, lineWidth: 100_000, totalWidth: 10_000_000)
  private static let words: [String] = [
    "a", "b", "c", " ", "\t", "\r", "\n", "\n", "\n", "\u{e9}", "e\u{301}", "\u{1b}", "語", "🙂",
  ]

  @Test(arguments: [0, 20, DiffLimits.searchSteps])
  func anAlignmentTurnsTheOldSequenceIntoTheNewOne(steps: Int) {
    for seed in UInt64(0)..<300 {
      var random: SeededRandomNumbers = SeededRandomNumbers(seed: seed)
      let (old, new) = Self.edited(using: &random) { Int.random(in: 0..<8, using: &$0) }
      let alignment: Alignment = Alignment(from: old, to: new, steps: steps)
      var result: [Int] = old
      for change in alignment.changes.reversed() {
        result.replaceSubrange(change.old, with: new[change.new])
      }
      #expect(result == new, "seed \(seed)")
      let size: Int = alignment.changes.reduce(0) { $0 + $1.old.count + $1.new.count }
      #expect(!alignment.isMinimal || size == new.difference(from: old).count, "seed \(seed)")
    }
  }

  @Test func theDisplayedDiffOfTextCanBeApplied() {
    for seed in UInt64(0)..<1000 {
      var random: SeededRandomNumbers = SeededRandomNumbers(seed: seed)
      let (before, after) = Self.edited(using: &random) {
        Self.words.randomElement(using: &$0) ?? ""
      }
      let old: [UInt8] = Array(before.joined().utf8)
      let new: [UInt8] = Array(after.joined().utf8)
      let diff: ValueDiff = ValueDiff(from: old, to: new, limits: Self.unlimited)
      if let pair = diff.pair {
        #expect(Self.bytes(of: pair.old) == old && Self.bytes(of: pair.new) == new, "seed \(seed)")
        continue
      }
      let lines: [[UInt8]] = Self.apply(diff, to: ComparedLine.lines(of: old, comparedWith: new))
      let result: [UInt8] = lines.flatMap { $0 + "\n".utf8 }
      #expect(result == (new.isEmpty || new.last == 10 ? new : new + "\n".utf8), "seed \(seed)")
    }
  }

  @Test func theDisplayedDiffOfJSONCanBeApplied() {
    for seed in UInt64(0)..<200 {
      var random: SeededRandomNumbers = SeededRandomNumbers(seed: seed)
      let (before, after) = Self.edited(using: &random) { Self.json(depth: 2, using: &$0) }
      let old: [UInt8] = Array("[\(before.joined(separator: ","))]".utf8)
      let new: [UInt8] = Array("[\(after.joined(separator: ","))]".utf8)
      let diff: ValueDiff = ValueDiff(from: old, to: new, limits: Self.unlimited)
      guard diff.unit == .json else {
        #expect(diff.pair.map { Self.bytes(of: $0.new) } == new, "seed \(seed)")
        continue
      }
      // The layout has no commas, and no space except for indentation and after colons.
      let text: String = Self.apply(diff, to: JSONLayout.lines(of: old))
        .map { String(decoding: $0.filter { $0 != 32 }, as: UTF8.self) }.joined(separator: ",")
        .replacing(/([\[{]),/) { $0.1 }.replacing(/,([\]}])/) { $0.1 }
      #expect(Array(text.utf8) == new, "seed \(seed)")
    }
  }

  /// Returns a random sequence, and a copy with some insertions, deletions and moves.
  private static func edited<Element>(
    using random: inout SeededRandomNumbers, _ element: (inout SeededRandomNumbers) -> Element
  ) -> (old: [Element], new: [Element]) {
    let old: [Element] = (0..<Int.random(in: 0...40, using: &random)).map { _ in element(&random) }
    var new: [Element] = old
    for _ in 0..<Int.random(in: 1...8, using: &random) {
      let index: Int? =
        Bool.random(using: &random) ? new.indices.randomElement(using: &random) : nil
      let taken: Element? = index.map { new.remove(at: $0) }
      guard taken == nil || Bool.random(using: &random) else { continue }
      new.insert(taken ?? element(&random), at: Int.random(in: 0...new.count, using: &random))
    }
    return (old, new)
  }

  private static func json(depth: Int, using random: inout SeededRandomNumbers) -> String {
    let kind: Int = Int.random(in: 0..<(depth == 0 ? 2 : 4), using: &random)
    let number: Int = Int.random(in: 0..<4, using: &random)
    guard kind >= 2 else { return kind == 0 ? "\(number)" : "\"a-rather-long-name-\(number)\"" }
    let items: [String] = (0..<number).map { index in
      (kind == 2 ? "" : "\"key\(index)\":") + json(depth: depth - 1, using: &random)
    }
    return kind == 2 ? "[\(items.joined(separator: ","))]" : "{\(items.joined(separator: ","))}"
  }

  /// Applies the hunks as `patch` would, and checks their line numbers and removed lines.
  private static func apply(_ diff: ValueDiff, to lines: [ComparedLine]?) -> [[UInt8]] {
    let old: [[UInt8]] = (lines ?? []).map { Array($0.bytes) }
    var result: [[UInt8]] = []
    var next: Int = 0
    for hunk in diff.hunks {
      result += old[next..<hunk.oldLine - 1]
      next = hunk.oldLine - 1
      #expect(hunk.newLine == result.count + 1)
      for line in hunk.lines {
        switch line.kind {
        case .same: result.append(old[next])
        case .removed: #expect(bytes(of: line) == old[next])
        case .added: result.append(bytes(of: line))
        }
        if line.kind != .added { next += 1 }
      }
    }
    return result + old[next...]
  }

  /// Returns the bytes that a displayed line stands for.
  private static func bytes(of line: ValueDiff.Line) -> [UInt8] {
    let names: [Substring: String] = [
      "SP": " ", "TAB": "\t", "CR": "\r", "LF": "\n", "no final newline": "",
    ]
    return line.text.unicodeScalars.split(omittingEmptySubsequences: false) {
      $0 == "<" || $0 == ">"
    }
    .enumerated().flatMap { index, scalars -> [UInt8] in
      let text: Substring = Substring(scalars)
      guard !index.isMultiple(of: 2) else { return Array(text.utf8) }
      let scalar: UnicodeScalar? = UInt32(text.dropFirst(2), radix: 16).flatMap(UnicodeScalar.init)
      return Array((names[text] ?? scalar.map(String.init) ?? "?").utf8)
    }
  }
}
