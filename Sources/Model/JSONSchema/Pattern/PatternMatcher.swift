extension Pattern {
  /// Returns whether the pattern matches anywhere in the text, or nil if `steps` run out first.
  ///
  /// - Complexity: O(steps of the program × characters) without lookarounds and backreferences. It
  ///   may be exponential with backreferences, or if that product is above 2^27.
  func isFound(in text: String, steps: inout Int) -> Bool? {
    // Copying the text takes time too, so it costs steps.
    steps -= text.utf8.count / 16
    guard steps > 0 else { return nil }
    var matcher = PatternMatcher(self, Array(text.unicodeScalars), steps)
    defer { steps = matcher.stepsLeft }
    return matcher.find()
  }
}

private struct PatternMatcher {
  /// Maximum size of `tried` in bits. If a text and its pattern need more, they are matched without
  /// it.
  private static let memoryBits = 1 << 27

  /// An alternative that is tried if the current one fails.
  private struct Branch {
    var step: Int
    var place: Int
    var captures: [Int]
    var marks: [Int]
  }

  private let pattern: Pattern
  private let text: [Unicode.Scalar]
  /// Bit for each pair of program step and text position, set once the pair was tried. Empty if it
  /// would be too large, or if backreferences make the result depend on more than the pair.
  private var tried: [UInt64]
  private(set) var stepsLeft: Int
  /// Number of lookarounds around the current step.
  private var looks = 0
  /// Maximum number of bits that one lookaround may set in `tried`. If it needs more, the match
  /// gives up.
  private static let maximumLog = 1 << 20

  init(_ pattern: Pattern, _ text: [Unicode.Scalar], _ steps: Int) {
    self.pattern = pattern
    self.text = text
    stepsLeft = steps
    let bits = pattern.program.count * (text.count + 1)
    let remembers = !pattern.usesBackreferences && bits <= PatternMatcher.memoryBits
    tried = remembers ? Array(repeating: 0, count: bits / 64 + 1) : []
    stepsLeft -= tried.count / 16
  }

  mutating func find() -> Bool? {
    // A pattern that begins with `^` can match only at the start of the text.
    let isAnchored = if case .start? = pattern.program.first { true } else { false }
    for start in 0...(isAnchored ? 0 : text.count) {
      var captures = emptyCaptures
      if run(from: 0, at: start, &captures) { return true }
      if stepsLeft <= 0 { return nil }
    }
    return false
  }

  private var emptyCaptures: [Int] {
    pattern.usesBackreferences ? Array(repeating: -1, count: 2 * pattern.captureCount) : []
  }

  private mutating func isNew(_ step: Int, _ place: Int, _ log: inout [Int]) -> Bool {
    guard !tried.isEmpty else { return true }
    let bit = step * (text.count + 1) + place
    let mask = UInt64(1) << UInt64(bit & 63)
    guard tried[bit >> 6] & mask == 0 else { return false }
    tried[bit >> 6] |= mask
    // Outside of lookarounds a success ends the whole match, so no bit must be cleared after it.
    if looks > 0 {
      log.append(bit)
      if log.count > PatternMatcher.maximumLog { stepsLeft = 0 }
    }
    return true
  }

  /// Returns whether the steps from `first` on reach `succeed`. On success, `captures` are updated.
  private mutating func run(from first: Int, at start: Int, _ captures: inout [Int]) -> Bool {
    var branches = [
      Branch(
        step: first, place: start, captures: captures,
        marks: tried.isEmpty ? Array(repeating: -1, count: pattern.markCount) : [])
    ]
    // A set bit in `tried` means that a step fails at a position. After a success that is not known
    // of the steps of this run, so their bits are cleared.
    var log: [Int] = []
    while var branch = branches.popLast() {
      while true {
        stepsLeft -= 1
        guard stepsLeft > 0 else { return false }
        guard isNew(branch.step, branch.place, &log) else { break }
        if case .succeed = pattern.program[branch.step] {
          for bit in log { tried[bit >> 6] &= ~(UInt64(1) << UInt64(bit & 63)) }
          captures = branch.captures
          return true
        }
        guard take(&branch, &branches) else { break }
      }
    }
    return false
  }

  /// Executes one step, and returns whether it succeeds.
  private mutating func take(_ branch: inout Branch, _ branches: inout [Branch]) -> Bool {
    let place = branch.place
    switch pattern.program[branch.step] {
    case .character(let value):
      guard place < text.count, text[place].value == value else { return false }
      branch.place += 1
    case .set(let set):
      guard place < text.count, set.contains(text[place].value) else { return false }
      branch.place += 1
    case .characterBefore(let value):
      guard place > 0, text[place - 1].value == value else { return false }
      branch.place -= 1
    case .setBefore(let set):
      guard place > 0, set.contains(text[place - 1].value) else { return false }
      branch.place -= 1
    case .backreference(let number, let direction):
      guard follow(number, direction, &branch) else { return false }
    case .fork(let first, let second):
      var other = branch
      other.step = second
      branches.append(other)
      branch.step = first
      return true
    case .jump(let target):
      branch.step = target
      return true
    case .save(let slot): if pattern.usesBackreferences { branch.captures[slot] = place }
    case .forget(let slots): for slot in slots { branch.captures[slot] = -1 }
    case .mark(let number): if tried.isEmpty { branch.marks[number] = place }
    case .advance(let number):
      // If `tried` is in use, it already ends a repetition that returns to the same position.
      guard !tried.isEmpty || branch.marks[number] != place else { return false }
    case .start: guard place == 0 else { return false }
    case .end: guard place == text.count else { return false }
    case .wordBoundary(let isNegated):
      let before = place > 0 && CharacterSet.isWord(text[place - 1].value)
      let after = place < text.count && CharacterSet.isWord(text[place].value)
      guard (before != after) != isNegated else { return false }
    case .look(let next, let isNegated):
      var captures = branch.captures
      looks += 1
      let isFound = run(from: branch.step + 1, at: place, &captures)
      looks -= 1
      guard isFound != isNegated, stepsLeft > 0 else { return false }
      if !isNegated { branch.captures = captures }
      branch.step = next
      return true
    case .succeed: return true
    }
    branch.step += 1
    return true
  }

  /// Matches the text of a group once more. If the group has not matched, the empty text matches.
  private func follow(
    _ number: Int, _ direction: PatternDirection, _ branch: inout Branch
  ) -> Bool {
    let (start, end) = (branch.captures[2 * number], branch.captures[2 * number + 1])
    guard start >= 0, end >= start else { return true }
    let length = end - start
    let from = direction == .ahead ? branch.place : branch.place - length
    guard from >= 0, from + length <= text.count,
      text[from..<(from + length)].elementsEqual(text[start..<end])
    else { return false }
    branch.place += direction == .ahead ? length : -length
    return true
  }
}
