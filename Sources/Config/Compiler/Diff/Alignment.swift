/// The changes that turn one sequence into another.
///
/// The standard library's `difference(from:)` has no bound on time or memory, so it is not safe for
/// values that users control.
struct Alignment {
  /// A replacement of consecutive elements. One of the ranges may be empty.
  struct Change: Equatable {
    var old: Range<Int>
    var new: Range<Int>
  }

  private typealias Match = (old: Int, new: Int)

  /// The changes in ascending order. At least one unchanged element separates two of them.
  private(set) var changes: [Change] = []
  /// False if the search reached its limit and fewer changes might be enough.
  private(set) var isMinimal: Bool = true

  /// - Complexity: O(*n* log *n* + `steps`).
  init<Element: Hashable>(
    from old: [Element], to new: [Element], steps: Int = DiffLimits.searchSteps
  ) {
    let (head, tail): (Int, Int) = Self.commonEnds(old, new)
    var numbers: [Element: Int] = [:]
    func number(_ element: Element) -> Int {
      if let known = numbers[element] { return known }
      numbers[element] = numbers.count
      return numbers.count - 1
    }
    let before: [Int] = old[head..<old.count - tail].map(number)
    let after: [Int] = new[head..<new.count - tail].map(number)
    let end: Match = (before.count, after.count)
    var next: Match = (0, 0)
    for match in matches(before, after, steps: steps) + [end] {
      if match != next {
        changes.append(
          Change(old: head + next.old..<head + match.old, new: head + next.new..<head + match.new))
      }
      next = (match.old + 1, match.new + 1)
    }
  }

  /// Returns the lengths of the common prefix and the common suffix, which don't overlap.
  static func commonEnds<Elements: BidirectionalCollection>(
    _ old: Elements, _ new: Elements
  ) -> (head: Int, tail: Int) where Elements.Element: Equatable {
    func commonLength(_ pairs: some Sequence<(Elements.Element, Elements.Element)>) -> Int {
      var length: Int = 0
      for (left, right) in pairs {
        guard left == right else { break }
        length += 1
      }
      return length
    }
    let head: Int = commonLength(zip(old, new))
    return (head, commonLength(zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed())))
  }

  private mutating func matches(_ old: [Int], _ new: [Int], steps: Int) -> [Match] {
    // Elements that occur on only one side can't match. Without them, large insertions are cheap.
    let shared: Set<Int> = Set(old).intersection(new)
    let oldIndices: [Int] = old.indices.filter { shared.contains(old[$0]) }
    let newIndices: [Int] = new.indices.filter { shared.contains(new[$0]) }
    let before: [Int] = oldIndices.map { old[$0] }
    let after: [Int] = newIndices.map { new[$0] }
    let shortest: [Match]? = Self.shortestPath(before, after, steps: steps)
    isMinimal = shortest != nil || before.count + after.count == 2 * shared.count
    return (shortest ?? Self.increasingMatches(before, after)).map {
      (oldIndices[$0.old], newIndices[$0.new])
    }
  }

  /// Returns a longest common subsequence; nil if finding it takes more than `steps`.
  ///
  /// Source: Myers, "An O(ND) Difference Algorithm and Its Variations" (1986), section 3.
  private static func shortestPath(_ old: [Int], _ new: [Int], steps: Int) -> [Match]? {
    // `rounds[d][i]` is the furthest index in `old` after d edits, i of which are removals.
    var rounds: [[Int]] = []
    var stepsLeft: Int = steps
    while stepsLeft > 0 {
      let edits: Int = rounds.count
      var round: [Int] = []
      for removals in 0...edits where stepsLeft > 0 {
        var x: Int = start(after: rounds.last, removals: removals).x
        var y: Int = x + edits - 2 * removals
        while x < old.count, y < new.count, old[x] == new[y] {
          x += 1
          y += 1
          stepsLeft -= 1
        }
        round.append(x)
        stepsLeft -= 1
        if x >= old.count, y >= new.count { return trace(rounds + [round]) }
      }
      rounds.append(round)
    }
    return nil
  }

  /// Returns the furthest index that one more edit reaches, and the removals before that edit.
  private static func start(after round: [Int]?, removals: Int) -> (x: Int, removals: Int) {
    guard let round else { return (0, 0) }
    let isInsertion: Bool =
      removals == 0 || removals < round.count && round[removals - 1] < round[removals]
    return isInsertion ? (round[removals], removals) : (round[removals - 1] + 1, removals - 1)
  }

  /// Returns the matches on the path that ends at the last entry of the last round.
  private static func trace(_ rounds: [[Int]]) -> [Match] {
    var matches: [Match] = []
    var removals: Int = rounds[rounds.count - 1].count - 1
    for edits in rounds.indices.reversed() {
      let origin = start(after: edits > 0 ? rounds[edits - 1] : nil, removals: removals)
      for x in (origin.x..<rounds[edits][removals]).reversed() {
        matches.append((x, x + edits - 2 * removals))
      }
      removals = origin.removals
    }
    return matches.reversed()
  }

  /// Pairs the n-th occurrences of each element, and returns the longest chain of pairs that don't
  /// cross (patience sorting). Without duplicates, that is a longest common subsequence.
  private static func increasingMatches(_ old: [Int], _ new: [Int]) -> [Match] {
    var positions: [Int: [Int]] = [:]
    for index in new.indices.reversed() { positions[new[index], default: []].append(index) }
    var links: [(match: Match, previous: Int?)] = []
    // `ends[n]` is the link that ends the best chain of n + 1 pairs.
    var ends: [Int] = []
    for (index, element) in old.enumerated() {
      guard let position = positions[element]?.popLast() else { continue }
      var low: Int = 0
      var high: Int = ends.count
      while low < high {
        let middle: Int = (low + high) / 2
        if links[ends[middle]].match.new < position { low = middle + 1 } else { high = middle }
      }
      links.append(((index, position), low > 0 ? ends[low - 1] : nil))
      if low == ends.count { ends.append(links.count - 1) } else { ends[low] = links.count - 1 }
    }
    guard let last = ends.last else { return [] }
    return sequence(first: last) { links[$0].previous }.map { links[$0].match }.reversed()
  }
}
