import ConfigModel

/// The chain of keys from the first one to the one that is being resolved, with the limits on how far
/// references may lead.
///
/// A key is resolved once, so the trail remembers for each how far its references lead. Whether a
/// limit is exceeded then does not depend on the order of the keys.
struct ReferenceTrail {
  /// A key whose value is being resolved, and the reference in it that is followed.
  struct Step {
    var path: ConfigPath
    var span: SourceSpan
    /// `deepest` when the key was entered.
    fileprivate var outerDepth: Int
  }

  private(set) var steps: [Step] = []
  /// The number of lists and references around the value that is being resolved.
  private var nesting = 0
  /// The highest `nesting` so far while the current key is being resolved.
  private var deepest = 0
  /// The number of levels of `nesting` that resolving each key takes.
  private var heights: [ConfigPath: Int] = [:]
  /// The length of the longest chain of references that starts at each resolved key.
  private var ranks: [ConfigPath: Int] = [:]

  /// The key that is being resolved.
  var key: ConfigPath { steps.last?.path ?? .root }

  mutating func enter(_ path: ConfigPath, at span: SourceSpan) {
    steps.append(Step(path: path, span: span, outerDepth: deepest))
    deepest = nesting
  }

  mutating func leave() {
    let step = steps.removeLast()
    heights[step.path] = deepest - nesting
    deepest = max(deepest, step.outerDepth)
  }

  /// Notes the reference that is followed from the current key.
  ///
  /// - Returns: the steps from the target to here if the reference closes a cycle.
  mutating func follow(_ target: ConfigPath, at span: SourceSpan) -> [Step]? {
    steps[steps.count - 1].span = span
    return steps.firstIndex { $0.path == target }.map { Array(steps[$0...]) }
  }

  var isAtEnd: Bool { steps.count >= CompilerLimits.referenceChain }

  /// Adds the chain that begins at a resolved target to that of the current key.
  ///
  /// - Returns: false if the chain is too long.
  mutating func link(to target: ConfigPath) -> Bool {
    let rank = (ranks[target] ?? 0) + 1
    guard rank < CompilerLimits.referenceChain else { return false }
    ranks[key] = max(ranks[key] ?? 0, rank)
    return true
  }

  /// Counts the levels that a resolved target adds here; returns false if they are too many.
  mutating func nests(_ target: ConfigPath) -> Bool { nests(heights[target] ?? 0) }

  /// Enters a list or a reference; returns false if there are too many around it.
  mutating func descend() -> Bool {
    nesting += 1
    return nests(0)
  }

  mutating func ascend() { nesting -= 1 }

  private mutating func nests(_ levels: Int) -> Bool {
    deepest = max(deepest, nesting + levels)
    return nesting + levels <= CompilerLimits.nesting
  }
}
