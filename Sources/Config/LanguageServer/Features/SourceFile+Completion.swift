import Compiler
import ConfigModel
import Foundation

extension SourceFile {
  /// Returns the names, values or keys that fit at an offset in YAML or JSON.
  func completions(at offset: Int) -> [CompletionItem] {
    guard let syntax: KeyCatalog.Syntax = catalog.syntax(of: path),
      let cursor: Cursor = cursor(at: offset)
    else { return [] }
    if let reference = TypedReference(at: offset, in: text), reference.start <= offset {
      return keys(for: reference, at: offset, cursor)
    }
    let quote: UInt8? = text.bytes[cursor.word].first.flatMap { "\"'".utf8.contains($0) ? $0 : nil }
    let names: [KeyCatalog.Suggestion] =
      cursor.role == .value
      ? []
      : catalog.names(below: cursor.names, in: path).filter { !cursor.siblings.contains($0.text) }
    let values: [KeyCatalog.Suggestion] =
      cursor.role == .name ? [] : catalog.values(at: cursor.names, in: path)
    let word: TextRange = text.range(of: cursor.word)
    func typed(_ label: String) -> String {
      (quote.map { String(Unicode.Scalar($0)) } ?? "") + label
    }
    return names.map { name in
      let end: String = cursor.name != nil ? "" : name.isMap && syntax == .yaml ? ":" : ": "
      return item(
        name, .property, label: name.text, filter: typed(name.text),
        inserting: syntax.spelling(of: name.text) + end, at: word)
    }
      + values.map { value in
        let string: String? = try? JSONDecoder().decode(String.self, from: Data(value.text.utf8))
        // YAML needs a space after the colon.
        let space: String =
          syntax == .yaml && text.bytes[..<cursor.word.lowerBound].last == UInt8(ascii: ":")
          ? " " : ""
        return item(
          value, .value, label: string ?? value.text, filter: typed(string ?? value.text),
          inserting: space + (string.map(syntax.spelling) ?? value.text), at: word)
      }
  }

  private func keys(for reference: TypedReference, at offset: Int, _ cursor: Cursor)
    -> [CompletionItem]
  {
    let slash: UInt8 = UInt8(ascii: "/")
    let start: Int =
      text.bytes[reference.start..<offset].lastIndex(of: slash).map { $0 + 1 } ?? reference.start
    let written = String(decoding: text.bytes[reference.start..<start], as: UTF8.self)
    // A brace later in the line may be that of a map.
    let close: Int? = reference.end.flatMap {
      cursor.word.isEmpty || cursor.word.contains($0) ? $0 : nil
    }
    let end: Int =
      close.map { text.bytes[offset..<$0].firstIndex { "/|".utf8.contains($0) } ?? $0 } ?? offset
    var keys: [KeyCatalog.Suggestion] = []
    if written.isEmpty {
      // Without one of these starts, the text would be published as it is.
      keys = catalog.keys(after: "./", at: cursor.names, in: path)
      for index in keys.indices { keys[index].text = "./" + keys[index].text }
      keys += ["..", ""].map(KeyCatalog.Suggestion.folder)
    } else if ["/", "./", "../"].contains(where: written.hasPrefix) {
      keys = catalog.keys(after: written, at: cursor.names, in: path)
    }
    let range: TextRange = text.range(of: start..<end)
    return keys.map { key in
      let suffix: String =
        key.isMap ? (text.bytes[end...].first == slash ? "" : "/") : close == nil ? "}" : ""
      return item(
        key, .reference, label: key.text + (key.isMap ? "/" : ""),
        filter: key.text + (key.isMap ? "/" : ""), inserting: key.text + suffix,
        at: range)
    }
  }

  private func item(
    _ suggestion: KeyCatalog.Suggestion, _ kind: CompletionItem.Kind, label: String, filter: String,
    inserting new: String,
    at range: TextRange
  ) -> CompletionItem {
    CompletionItem(
      label: TerminalText.line(label), kind: kind, detail: suggestion.value?.excerpt,
      documentation: suggestion.description?.printable,
      filterText: filter, textEdit: .init(range: range, newText: new))
  }
}
