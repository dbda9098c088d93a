import ConfigSyncClient
import RecordModel

/// The content of a tag: a name, a literal, or a function call.
indirect enum TemplateExpression: Sendable {
  enum Function: String, Sendable, CaseIterable {
    case json, shell, url, base64, indent, entries, get
    case first, last, index
    case eq, ne, lt, le, gt, ge, and, or, not

    var argumentCounts: ClosedRange<Int> {
      switch self {
      case .first, .last, .index: 0...0
      case .json, .shell, .url, .base64, .entries, .not: 1...1
      case .indent, .get, .eq, .ne, .lt, .le, .gt, .ge: 2...2
      case .and, .or: 2...Int.max
      }
    }

    /// True if an argument such as `1` or `true` is a literal rather than the name of a key.
    var takesLiterals: Bool { argumentCounts.upperBound > 1 }
  }

  struct SyntaxError: Error {
    var message: String
  }

  /// A name, split at its dots. A local name begins with a dot, and is looked up only in the
  /// innermost section.
  case name([String], isLocal: Bool)
  case literal(ValueTree)
  case call(Function, [TemplateExpression])

  private static let expected: SyntaxError = SyntaxError(
    message: "expected a name such as pool.size, or a call such as json(NAME). "
      + "To print the tag as it is, choose other delimiters")

  init(_ bytes: ArraySlice<UInt8>) throws(SyntaxError) {
    var rest: ArraySlice<UInt8> = bytes
    self = try TemplateExpression.read(&rest, for: nil, depth: 0)
    guard rest.isEmpty else { throw TemplateExpression.expected }
  }

  /// - Parameter caller: the function whose argument is read.
  private static func read(_ rest: inout ArraySlice<UInt8>, for caller: Function?, depth: Int)
    throws(SyntaxError) -> TemplateExpression
  {
    skipSpace(&rest)
    if rest.first == UInt8(ascii: "\"") { return try readString(&rest) }
    let bytes: ArraySlice<UInt8> = rest.prefix(while: isInName)
    rest = rest.dropFirst(bytes.count)
    guard !bytes.isEmpty else { throw expected }
    let word: String = String(decoding: bytes, as: UTF8.self)
    if take("(", &rest) { return try readCall(of: word, &rest, depth: depth + 1) }
    if caller?.takesLiterals == true, word != "null",
      let literal: ValueTree = JSONTreeReader<ValueTree>.read(Array(bytes))
    {
      return .literal(literal)
    }
    let segments: [String] = bytes.split(separator: UInt8(ascii: "."))
      .map { String(decoding: $0, as: UTF8.self) }
    return .name(segments, isLocal: bytes.first == UInt8(ascii: "."))
  }

  private static func readCall(of name: String, _ rest: inout ArraySlice<UInt8>, depth: Int)
    throws(SyntaxError) -> TemplateExpression
  {
    guard let function: Function = Function(rawValue: name) else {
      let known: String = Function.allCases.map(\.rawValue).joined(separator: ", ")
      throw SyntaxError(message: "unknown function; the functions are \(known)")
    }
    guard depth <= TemplateLimits.callDepth else {
      throw SyntaxError(
        message: "calls are nested more than \(TemplateLimits.callDepth) levels deep")
    }
    var arguments: [TemplateExpression] = []
    while !take(")", &rest) {
      guard arguments.isEmpty || take(",", &rest) else {
        throw SyntaxError(message: "expected ',' or ')' after an argument of \(name)")
      }
      arguments.append(try read(&rest, for: function, depth: depth))
    }
    let counts: ClosedRange<Int> = function.argumentCounts
    guard counts.contains(arguments.count) else {
      let least: String = counts.upperBound > counts.lowerBound ? "at least " : ""
      let noun: String = counts.lowerBound == 1 ? "argument" : "arguments"
      throw SyntaxError(message: "\(name) takes \(least)\(counts.lowerBound) \(noun)")
    }
    return .call(function, arguments)
  }

  /// Reads a string in JSON syntax.
  private static func readString(_ rest: inout ArraySlice<UInt8>) throws(SyntaxError)
    -> TemplateExpression
  {
    var end: Int = rest.startIndex + 1
    while end < rest.endIndex, rest[end] != UInt8(ascii: "\"") {
      end += rest[end] == UInt8(ascii: "\\") ? 2 : 1
    }
    guard end < rest.endIndex,
      let literal: ValueTree = JSONTreeReader<ValueTree>.read(Array(rest[...end]))
    else { throw SyntaxError(message: "a string must use JSON syntax") }
    rest = rest[(end + 1)...]
    return .literal(literal)
  }

  private static func take(_ character: Unicode.Scalar, _ rest: inout ArraySlice<UInt8>) -> Bool {
    skipSpace(&rest)
    guard rest.first == UInt8(ascii: character) else { return false }
    rest = rest.dropFirst()
    return true
  }

  private static func skipSpace(_ rest: inout ArraySlice<UInt8>) {
    rest = rest.drop { $0 <= UInt8(ascii: " ") }
  }

  private static func isInName(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "_", "-", ".": true
    default: byte >= 0x80
    }
  }
}
