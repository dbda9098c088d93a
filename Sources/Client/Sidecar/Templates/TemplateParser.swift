import HostSystem

/// Splits a template into text, tags and sections (https://mustache.github.io/mustache.5.html).
///
/// - Complexity: O(*n*) in the bytes of the template.
struct TemplateParser {
  private struct RawTag {
    /// The character after the opening delimiter that gives the kind; nil for a value.
    var sigil: Unicode.Scalar?
    var content: ArraySlice<UInt8>
    var start: Int
    var text: String { String(decoding: content, as: UTF8.self) }
  }

  /// Number of characters of a tag that an error quotes.
  private static let quotedCharacters: Int = 60

  private let bytes: [UInt8]
  private let file: String
  private var delimiters: Template.Delimiters
  private var position: Int = 0
  /// True if the next tag may be standalone, so that its whole line is left out of the output.
  private var isAtLineStart: Bool = true

  init(_ text: String, named file: String, delimiters: Template.Delimiters) {
    bytes = Array(text.utf8)
    self.file = file
    self.delimiters = delimiters
  }

  /// - Throws: `FileProblem` with the line of the mistake.
  mutating func parse() throws -> [Template.Node] { try nodes(inside: nil, depth: 0) }

  /// Parses up to the tag that closes a section, or to the end if there is no section.
  private mutating func nodes(inside section: RawTag?, depth: Int) throws -> [Template.Node] {
    var nodes: [Template.Node] = []
    while true {
      let (read, indentation) = readText()
      let tag: RawTag? = position < bytes.count ? try readTag() : nil
      // Blanks after the last line break are left out, too.
      let canStandAlone: Bool = tag.map { $0.sigil != nil } ?? true
      let isStandalone: Bool = canStandAlone && indentation != nil && skipLineEnd()
      let text: ArraySlice<UInt8> = read.dropLast(isStandalone ? indentation ?? 0 : 0)
      isAtLineStart = isStandalone
      if !text.isEmpty { nodes.append(.text(Array(text))) }
      guard let tag else {
        if let section { throw problem("the section is never closed", at: section) }
        return nodes
      }
      switch tag.sigil {
      case "!": break
      case "=": try setDelimiters(tag)
      case "/":
        try check(closing: tag, of: section)
        return nodes
      case "#", "^":
        guard depth < TemplateLimits.sectionDepth else {
          throw problem("sections are nested more than \(depth) levels deep", at: tag)
        }
        let head: Template.Tag = try parsed(tag)
        let body: [Template.Node] = try self.nodes(inside: tag, depth: depth + 1)
        nodes.append(tag.sigil == "#" ? .section(head, body) : .inverted(head, body))
        // The opening tag decides, so `{{/a}}{{^a}}` on a line of its own leaves no empty line.
        isAtLineStart = isStandalone
      default: nodes.append(.value(try parsed(tag)))
      }
    }
  }

  /// Reads up to the next tag.
  ///
  /// - Returns: the text, and the number of blanks at its end if only they precede the tag on its line.
  private mutating func readText() -> (text: ArraySlice<UInt8>, indentation: Int?) {
    let start: Int = position
    var indentation: Int? = isAtLineStart ? 0 : nil
    while position < bytes.count, !isAt(delimiters.open) {
      switch Unicode.Scalar(bytes[position]) {
      case "\n": indentation = 0
      case " ", "\t": indentation = indentation.map { $0 + 1 }
      default: indentation = nil
      }
      position += 1
    }
    return (bytes[start..<position], indentation)
  }

  /// Skips the rest of the line and returns true if it is blank.
  private mutating func skipLineEnd() -> Bool {
    guard position < bytes.count else { return true }
    let rest: ArraySlice<UInt8> = bytes[position...].drop { " \t".utf8.contains($0) }
    guard let end: String = ["\n", "\r\n"].first(where: { rest.starts(with: $0.utf8) }) else {
      return false
    }
    position = rest.startIndex + end.utf8.count
    return true
  }

  private mutating func readTag() throws -> RawTag {
    var tag: RawTag = RawTag(content: [], start: position)
    position += delimiters.open.count
    while position < bytes.count, bytes[position] == UInt8(ascii: " ") { position += 1 }
    let first: Int = position
    let kind: Unicode.Scalar? = position < bytes.count ? Unicode.Scalar(bytes[position]) : nil
    let close: [UInt8] = kind == "=" ? [UInt8(ascii: "=")] + delimiters.close : delimiters.close
    if let kind, "!=#^/".unicodeScalars.contains(kind) {
      tag.sigil = kind
      position += 1
    }
    let start: Int = position
    if kind == "!" || kind == "=" {
      while position < bytes.count, !isAt(close) { position += 1 }
    } else {
      skipExpression()
    }
    guard position < bytes.count else {
      tag.content = bytes[first...].prefix { $0 != UInt8(ascii: "\n") }
      throw problem("the tag is never closed", at: tag)
    }
    // Nothing is escaped, so `{{{name}}}` and `{{&name}}` equal `{{name}}`.
    let padding: [UInt8] = Array((tag.sigil == nil ? " \t\r\n{}&" : " \t\r\n").utf8)
    tag.content = bytes[start..<position].drop(while: padding.contains)
    while let last: UInt8 = tag.content.last, padding.contains(last) { tag.content.removeLast() }
    if kind == "{", isAt([UInt8(ascii: "}")] + close) { position += 1 }
    position += close.count
    return tag
  }

  /// Skips to the closing delimiter. Its characters may also appear in a string, or close a call.
  private mutating func skipExpression() {
    var isQuoted: Bool = false
    var openCalls: Int = 0
    while position < bytes.count {
      switch Unicode.Scalar(bytes[position]) {
      case "\\" where isQuoted: position += 1
      case ")" where !isQuoted && openCalls > 0: openCalls -= 1
      case _ where !isQuoted && isAt(delimiters.close): return
      case "(" where !isQuoted: openCalls += 1
      case "\"": isQuoted.toggle()
      default: break
      }
      position += 1
    }
  }

  private func isAt(_ marker: [UInt8]) -> Bool {
    bytes[position] == marker[0] && bytes[position...].starts(with: marker)
  }

  private mutating func setDelimiters(_ tag: RawTag) throws {
    guard let next: Template.Delimiters = Template.Delimiters(tag.text) else {
      throw problem("expected two delimiters with a space between them", at: tag)
    }
    delimiters = next
  }

  /// A closing tag repeats the expression of the section, or only the name of its function.
  private func check(closing tag: RawTag, of section: RawTag?) throws {
    guard let section else { throw problem("no section is open", at: tag) }
    let compact: (RawTag) -> [UInt8] = { $0.content.filter { $0 > UInt8(ascii: " ") } }
    let (opened, closed) = (compact(section), compact(tag))
    guard opened == closed || opened.starts(with: closed + [UInt8(ascii: "(")]) else {
      throw problem("the open section is '\(TemplateParser.quoted(section))'", at: tag)
    }
  }

  private func parsed(_ tag: RawTag) throws -> Template.Tag {
    do {
      return Template.Tag(
        expression: try TemplateExpression(tag.content), text: TemplateParser.quoted(tag))
    } catch {
      throw problem(error.message, at: tag)
    }
  }

  private static func quoted(_ tag: RawTag) -> String {
    String(tag.text.prefix(quotedCharacters))
  }

  private func problem(_ message: String, at tag: RawTag) -> FileProblem {
    let line: Int = bytes[..<tag.start].count { $0 == UInt8(ascii: "\n") } + 1
    let sigil: String = tag.sigil.map { String($0) } ?? ""
    return FileProblem("\(file):\(line): tag '\(sigil)\(TemplateParser.quoted(tag))': \(message)")
  }
}
