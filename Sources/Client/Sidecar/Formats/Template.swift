import ConfigModel
package import ConfigSyncClient
import Foundation
import HostSystem
import Mustache

/// A Mustache template for a configuration file. Unlike one for a page, it escapes nothing by itself, and a missing
/// value is an error.
package struct Template: Sendable {
  private let template: MustacheTemplate
  /// The text around the name of a missing value in the output. No value has it, since it is drawn by chance.
  private let mark = UUID().uuidString

  /// - Throws: `FileProblem` with the line of the mistake.
  package init(file: String) throws {
    guard let bytes = FileManager.default.contents(atPath: file) else {
      throw FileProblem(failedTo: "read", file)
    }
    guard !bytes.contains(0),
      let text = String(validating: bytes.trimmingPrefix([0xef, 0xbb, 0xbf]), as: UTF8.self)
    else { throw FileProblem("'\(file)' is no text in UTF-8") }
    guard !text.allSatisfy(\.isWhitespace) else { throw FileProblem("'\(file)' is empty") }
    try self.init(text, named: file)
  }

  init(_ text: String, named file: String) throws {
    // The library renders a missing value as nothing. So each gets a section after it that tells when it is missing.
    let checked = try text.replacing(/(?s)\{\{(\{.*?\}|.*?)\}\}/) { [mark] match in
      let tag = match.1.trimmingCharacters(in: .whitespaces)
      if tag.hasPrefix("!") { return String(match.0) }
      let isSection = tag.first.map("#^/".contains) ?? false
      let name = tag.dropFirst(isSection ? 1 : 0).trimmingCharacters(
        in: CharacterSet(charactersIn: "{}& "))
      guard
        name.contains(/\A(?:(?:first|last|index)\(\)|(?:(?:json|shell|entries)\()*[\w.-]+\)*)\z/)
      else {
        let line = text[..<match.range.lowerBound].count(where: \.isNewline) + 1
        throw FileProblem(
          "\(file):\(line): '\(match.0.prefix(60))' is not supported: a tag has a name such as pool.size, "
            + "json(NAME), shell(NAME), entries(NAME), first(), last() or index()"
        )
      }
      if isSection || name.hasSuffix("()") { return String(match.0) }
      return "{{&\(name)}}{{^present(\(name))}}\(mark)\(name)\(mark){{/present(\(name))}}"
    }
    do {
      template = try MustacheTemplate(string: checked)
    } catch let error as MustacheTemplate.ParserError {
      let fault =
        switch error.error as? MustacheTemplate.Error {
        case .expectedSectionEnd: "a section is never closed"
        case .sectionCloseNameIncorrect: "a section is closed by another name than it has"
        default: "a tag is malformed"
        }
      throw FileProblem("\(file):\(error.context.lineNumber): \(fault)")
    }
  }

  /// - Parameter strings: names of keys and folders whose values are strings, whatever they spell.
  /// - Throws: `ConfigRejection` if the template prints a value that the keys lack.
  package func text(of keys: ConfigKeys, strings: [String] = []) throws -> String {
    let parts = template.render(try Document(keys, strings: strings).forTemplate).components(
      separatedBy: mark)
    guard parts.count == 1 else {
      throw ConfigRejection(
        "the template prints '\(parts[1])', which has no value below \(keys.prefix)")
    }
    return parts[0]
  }
}

/// A part of a document as a template sees it.
private protocol TemplateValue: MustacheParent, MustacheCustomRenderable, MustacheTransformable {
  var document: Document { get }
}

extension TemplateValue {
  var renderText: String { document.text }

  /// True if a section leaves the value out.
  var isNull: Bool {
    switch document {
    case .null, .boolean(false), .string(""): true
    default: false
    }
  }

  func child(named name: String) -> Any? { document[name]?.forTemplate }

  func transform(_ name: String) -> Any? {
    switch name {
    case "present": !document.isNull
    case "json": Document.string(document.json).forTemplate
    case "shell": Document.string(Quoting.shell(document.text)).forTemplate
    case "entries":
      Document.list(document.members.map { .map([("key", .string($0)), ("value", $1)]) })
        .forTemplate
    default: nil
    }
  }
}

extension Document {
  private struct Single: TemplateValue { let document: Document }

  private struct Several: TemplateValue, MustacheSequence {
    let items: [Document]
    var document: Document { .list(items) }
    func makeIterator() -> IndexingIterator<[Any]> { items.map(\.forTemplate).makeIterator() }
  }

  fileprivate var forTemplate: Any {
    if case .list(let items) = self { Several(items: items) } else { Single(document: self) }
  }
}
