import CYAML
import ConfigModel

/// An event of libyaml as a Swift value.
struct YAMLEvent {
  enum Kind {
    case streamStart, streamEnd
    /// `version` is that of a `%YAML` directive, nil without one.
    case documentStart(version: (major: Int, minor: Int)?)
    case documentEnd
    case alias(String)
    case scalar(text: String, isPlain: Bool, tag: String?, anchor: String?)
    case sequenceStart(tag: String?, anchor: String?)
    case sequenceEnd
    case mapStart(tag: String?, anchor: String?)
    case mapEnd
  }

  var kind: Kind
  var start: SourcePosition
  var end: SourcePosition
}

/// An error that libyaml reports, at the place of its likely cause.
struct YAMLProblem: Error {
  var code: DiagnosticCode
  var position: SourcePosition
  var message: String
  var hint: String?
}

/// A reader of libyaml's events for one text.
final class YAMLEventReader {
  private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
  private let text: SourceText
  /// See `SourceText.yamlLineStarts`.
  private let lineStarts: [SourcePosition]?
  // libyaml reads from this copy as long as the parser lives.
  private let input: UnsafeMutableBufferPointer<UInt8>
  /// The last quoted scalar that spans lines. If its closing quote is missing, libyaml reads on to
  /// the next quote of the file, and reports an error only after that.
  private var lastLongQuote: (start: SourcePosition, end: SourcePosition)?
  /// The places of all open `[` and `{` of flow collections, outermost first.
  private var openBrackets: [SourcePosition] = []

  init(_ text: SourceText) {
    self.text = text
    lineStarts = text.yamlLineStarts
    input = .allocate(capacity: text.bytes.count)
    _ = input.initialize(from: text.bytes)
    yaml_parser_initialize(parser)
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(parser, input.baseAddress, input.count)
  }

  deinit {
    yaml_parser_delete(parser)
    parser.deallocate()
    input.deallocate()
  }

  func next() throws(YAMLProblem) -> YAMLEvent {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { throw problem() }
    defer { yaml_event_delete(&event) }
    let start = self.position(event.start_mark)
    let end = self.position(event.end_mark)
    let kind = try kind(of: event)
    if event.type == YAML_SCALAR_EVENT, end.line > start.line {
      let style = event.data.scalar.style
      let isQuoted =
        style == YAML_SINGLE_QUOTED_SCALAR_STYLE || style == YAML_DOUBLE_QUOTED_SCALAR_STYLE
      if isQuoted { lastLongQuote = (start, end) }
    }
    track(event, kind, at: start)
    return YAMLEvent(kind: kind, start: start, end: end)
  }

  private func track(_ event: yaml_event_t, _ kind: YAMLEvent.Kind, at start: SourcePosition) {
    switch kind {
    case .sequenceStart:
      if event.data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE { openBrackets.append(start) }
    case .mapStart:
      if event.data.mapping_start.style == YAML_FLOW_MAPPING_STYLE { openBrackets.append(start) }
    case .sequenceEnd, .mapEnd:
      // Flow collections hold no block collections: if a bracket is open, the innermost one ends.
      _ = openBrackets.popLast()
    default: break
    }
  }

  private func kind(of event: yaml_event_t) throws(YAMLProblem) -> YAMLEvent.Kind {
    switch event.type {
    case YAML_STREAM_START_EVENT: return .streamStart
    case YAML_DOCUMENT_START_EVENT:
      let version = event.data.document_start.version_directive.map {
        (major: Int($0.pointee.major), minor: Int($0.pointee.minor))
      }
      return .documentStart(version: version)
    case YAML_DOCUMENT_END_EVENT: return .documentEnd
    case YAML_ALIAS_EVENT:
      return .alias(YAMLEventReader.string(event.data.alias.anchor) ?? "")
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let bytes = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
      return .scalar(
        text: String(decoding: bytes, as: UTF8.self),
        isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE,
        tag: YAMLEventReader.string(scalar.tag), anchor: YAMLEventReader.string(scalar.anchor))
    case YAML_SEQUENCE_START_EVENT:
      let start = event.data.sequence_start
      return .sequenceStart(
        tag: YAMLEventReader.string(start.tag), anchor: YAMLEventReader.string(start.anchor))
    case YAML_SEQUENCE_END_EVENT: return .sequenceEnd
    case YAML_MAPPING_START_EVENT:
      let start = event.data.mapping_start
      return .mapStart(
        tag: YAMLEventReader.string(start.tag), anchor: YAMLEventReader.string(start.anchor))
    case YAML_MAPPING_END_EVENT: return .mapEnd
    default: return .streamEnd
    }
  }

  private func position(_ mark: yaml_mark_t) -> SourcePosition {
    guard let lineStarts else {
      return SourcePosition(line: mark.line + 1, column: mark.column + 1)
    }
    guard mark.line < lineStarts.count else { return text.position(text.bytes.count) }
    let start: SourcePosition = lineStarts[mark.line]
    return SourcePosition(line: start.line, column: start.column + mark.column)
  }

  private static func string(_ text: UnsafeMutablePointer<yaml_char_t>?) -> String? {
    text.map { String(cString: $0) }
  }

  // MARK: - Problems

  private func problem() -> YAMLProblem {
    let problem = parser.pointee.problem.map { String(cString: $0) } ?? "unknown problem"
    let context = parser.pointee.context.map { String(cString: $0) }
    var position = self.position(parser.pointee.problem_mark)
    if parser.pointee.error == YAML_READER_ERROR {
      position = text.position(parser.pointee.problem_offset)
    }
    if problem == "found incompatible YAML document" {
      return .version(at: position)
    }
    if context == "while scanning a quoted scalar", problem.hasPrefix("found unexpected") {
      return YAMLProblem(
        code: .yamlSyntax, position: self.position(parser.pointee.context_mark),
        message: "unterminated quote", hint: "add the closing quote")
    }
    if problem == "found invalid Unicode character escape code", isSurrogate(line: position.line) {
      return YAMLProblem(
        code: .textSurrogate, position: position,
        message: "unpaired surrogate in a Unicode escape")
    }
    if let bracket = openBrackets.last, text.isBlank(from: position) {
      return YAMLProblem(
        code: .yamlSyntax, position: bracket, message: "unclosed bracket",
        hint: "add the closing bracket")
    }
    if let quote = lastLongQuote, position.line == quote.end.line,
      context == "while parsing a block mapping" || context == "while parsing a flow mapping"
        || context == "while parsing a flow sequence"
    {
      return YAMLProblem(
        code: .yamlSyntax, position: quote.start,
        message: "the closing quote may be missing: the string ends on line \(position.line)",
        hint: "the parser then reports: \(sentence(problem, context))")
    }
    if text.bytes.dropFirst(text.offset(position)).first == UInt8(ascii: "@") {
      return YAMLProblem(
        code: .yamlSyntax, position: position, message: "an unquoted value can't start with '@'",
        hint: "put it in quotes, as in \"@acme/platform\"")
    }
    return YAMLProblem(
      code: .yamlSyntax, position: position, message: sentence(problem, context), hint: nil)
  }

  private func sentence(_ problem: String, _ context: String?) -> String {
    guard let context else { return problem }
    return "\(problem) \(context)"
  }

  private func isSurrogate(line: Int) -> Bool {
    let start = text.offset(SourcePosition(line: line, column: 1))
    let end = text.offset(SourcePosition(line: line, column: .max))
    let content = String(decoding: text.bytes[start..<end], as: UTF8.self).lowercased()
    return ["8", "9", "a", "b", "c", "d", "e", "f"].contains {
      content.contains("\\ud\($0)") || content.contains("\\u0000d\($0)")
    }
  }
}

extension YAMLProblem {
  static func version(at position: SourcePosition) -> YAMLProblem {
    YAMLProblem(
      code: .yamlVersion, position: position, message: "only YAML 1.2 is supported",
      hint: "remove the %YAML line")
  }
}
