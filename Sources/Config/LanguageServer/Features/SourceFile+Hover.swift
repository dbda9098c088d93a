import Compiler
import ConfigModel

extension SourceFile {
  private struct Row {
    let key: ConfigPath
    let environment: String?
    let value: VisibleValue?
    let span: SourceSpan?
  }

  /// The most values, and the most referring keys, that a hover lists. A shared layer may have thousands.
  private static let hoverRows: Int = 12

  /// Describes the entry at an offset: its value and its origin in each environment, its schema's description, and its users.
  func hover(at offset: Int, as kind: Hover.Contents.Kind) -> Hover? {
    guard let names: [String] = names(at: offset),
      case let keys = catalog.keys(named: names, in: path, limit: Self.hoverRows + 1),
      let first: ConfigPath = keys.first
    else { return nil }
    let markup = Markup(kind: kind)
    let described: [KeyDescription] = keys.map(catalog.describe)
    var paragraphs: [String] = [
      markup.code(keys.count == 1 ? first.text : names.joined(separator: "/"))
    ]
    // A list is one value, but its schema may describe the fields of its items.
    let field: ConfigPath = (typedNames(at: offset) ?? []).dropFirst(names.count).reduce(first) {
      $0.appending($1)
    }
    if let text: String = catalog.description(of: field) ?? catalog.description(of: first) {
      paragraphs.append(markup.text(text))
    }
    if described.contains(where: { $0.kind != nil || $0.counterparts.contains { $0.value != nil } })
    {
      paragraphs.append(list(rows(of: described), markup))
    }
    let referrers: [ConfigPath] = Set(described.flatMap(\.referrers)).sorted()
    if !referrers.isEmpty {
      paragraphs.append(
        "Used by " + shortList(of: referrers.map { markup.code($0.text) }, limit: Self.hoverRows))
    }
    if !places.isValid {
      paragraphs.append("The files have errors, so these values may be out of date.")
    }
    return Hover(contents: .init(kind: kind, value: paragraphs.joined(separator: "\n\n")))
  }

  private func rows(of described: [KeyDescription]) -> [Row] {
    described.flatMap { own in
      [
        Row(
          key: own.key, environment: own.environment, value: own.value,
          span: own.explanation.steps.first?.span)
      ]
        + own.counterparts.map {
          Row(key: $0.key, environment: $0.environment, value: $0.value, span: $0.span)
        }
    }.uniqued(by: \.key)
  }

  private func list(_ rows: [Row], _ markup: Markup) -> String {
    let isByEnvironment: Bool = Set(rows.compactMap(\.environment)).count == rows.count
    let lines: [String] = rows.prefix(Self.hoverRows).map { row in
      let name: String =
        isByEnvironment
        ? markup.text(TerminalText.line(row.environment ?? "")) : markup.code(row.key.text)
      guard let value: VisibleValue = row.value else { return "- \(name): not set" }
      let origin: String? = row.span.map { span in
        " from "
          + markup.code(span.file + (current([span]).first.map { ":\($0.start.line)" } ?? ""))
      }
      return "- \(name): \(markup.code(value.excerpt))\(origin ?? "")"
    }
    return (lines + (rows.count > lines.count ? ["- and more"] : [])).joined(separator: "\n")
  }
}

/// Keeps the text of a repository from becoming links, images or HTML.
struct Markup {
  let kind: Hover.Contents.Kind

  func text(_ text: String) -> String {
    guard kind == .markdown else { return text.printable }
    return text.printable.unicodeScalars.map {
      "\\`*_[]<>&#|~!".unicodeScalars.contains($0) ? "\\\($0)" : String($0)
    }.joined()
  }

  func code(_ text: String) -> String {
    let line: String = TerminalText.line(text)
    guard kind == .markdown else { return line }
    let longest: Int = line.unicodeScalars.split { $0 != "`" }.map(\.count).max() ?? 0
    let (fence, space) = (String(repeating: "`", count: longest + 1), longest > 0 ? " " : "")
    return fence + space + line + space + fence
  }
}

extension VisibleValue {
  private static let excerptLength: Int = 120

  /// The start of the value, in one line.
  var excerpt: String {
    let text = String(decoding: bytes.prefix(4 * Self.excerptLength + 4), as: UTF8.self)
    guard !text.isEmpty else { return "\"\"" }
    let start: String =
      text.prefix(Self.excerptLength) + (text.count > Self.excerptLength ? "…" : "")
    return TerminalText.line(
      start.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).joined(
        separator: "\\n"))
  }
}
