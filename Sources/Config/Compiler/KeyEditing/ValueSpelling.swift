import ConfigModel

/// Spells plain values in the syntax of a file.
struct ValueSpelling {
  let format: FileParser.Format

  /// Returns the spellings of a value on one line, the most natural first. The caller parses them to find a right one.
  ///
  /// - Parameter old: the text that the value replaces. Its style of quotes is kept if possible.
  func spellings(of value: ConfigValue, replacing old: ArraySlice<UInt8> = []) -> [String] {
    guard case .string(let text) = value.content else { return [inline(value)] }
    let double: String = Quoting.double(text)
    let isOneLine: Bool = text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7f }
    let single: [String] =
      isOneLine ? ["'" + (format == .yaml ? text.replacing("'", with: "''") : text) + "'"] : []
    let plain: [String] = isOneLine && isSafeWithoutQuotes(text) ? [text] : []
    switch format {
    case .json, .jsonc: return [double]
    case .properties: return [Quoting.property(text)]
    case .yaml, .toml, .env, .ini:
      if old.first == UInt8(ascii: "\"") { return [double] + single + plain }
      // A shell expands variables in double quotes.
      return old.first == UInt8(ascii: "'")
        ? single + [double] + plain
        : plain + (format == .env ? single + [double] : [double] + single)
    }
  }

  /// Returns a value in flow style. For all formats but TOML, that is JSON.
  func inline(_ value: ConfigValue) -> String {
    switch value.content {
    case .string(let text): Quoting.double(text)
    case .sequence(let items): "[" + items.map(inline).joined(separator: ", ") + "]"
    case .map(let members):
      "{"
        + members.map {
          Quoting.double($0.key) + (format == .toml ? " = " : ": ") + inline($0.value)
        }.joined(separator: ", ") + "}"
    case .null, .boolean, .number, .secret:
      String(decoding: value.canonicalJSON(nulls: .kept), as: UTF8.self)
    }
  }

  /// Other programs read these files too, so a YAML string must be one in version 1.1 as well.
  private func isSafeWithoutQuotes(_ text: String) -> Bool {
    switch format {
    case .json, .jsonc, .toml: return false
    case .ini, .properties: return true
    case .env: return text.wholeMatch(of: /[A-Za-z0-9_.,:\/@%+=-]*/) != nil
    case .yaml:
      let dialects: [YAMLDialect] = [.core] + Composition.Convention.allCases.map { .tool($0) }
      return dialects.allSatisfy { if case .string = $0.resolve(text) { true } else { false } }
        && text.prefixMatch(of: /[A-Za-z0-9_\/.$]/) != nil
        && text.prefixMatch(of: /[0-9]{4}-[0-9]{1,2}-[0-9]|[0-9][0-9_.]*:[0-9][0-9:.]*$/) == nil
        && !text.contains(": ") && !text.contains(" #") && ![":", " "].contains(text.suffix(1))
    }
  }
}
