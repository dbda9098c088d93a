/// Syntax tree of a regular expression (ECMA-262 §22.2.1).
indirect enum PatternNode {
  case empty
  case set(CharacterSet)
  case character(UInt32)
  case sequence([PatternNode])
  case choice([PatternNode])
  case group(PatternNode, capture: Int)
  case backreference(Int)
  case look(PatternNode, direction: PatternDirection, isNegated: Bool)
  case start
  case end
  case wordBoundary(isNegated: Bool)
  case repetition(PatternNode, PatternCount)
}

enum PatternDirection: Sendable { case ahead, behind }

struct PatternCount {
  var least: Int
  /// Nil if there is no upper limit.
  var most: Int?
  var isGreedy: Bool
}

/// Reason why a text is not a valid regular expression.
struct PatternError: Error, Hashable {
  var message: String
  /// Position in the pattern, in Unicode scalars from 0.
  var offset: Int
}
