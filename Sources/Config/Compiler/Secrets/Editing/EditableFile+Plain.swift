package import ConfigModel

extension EditableFile {
  /// Returns the contents that may give a key another value, the plainest first. Each leaves all other
  /// values of the file as they are. The caller compiles them to find the right one.
  ///
  /// - Parameter line: the line at which the key is defined.
  package func contents(setting key: ConfigPath, at line: Int, to value: String) -> [[UInt8]] {
    let named = leaves.filter {
      key.text.hasSuffix("/" + $0.name) && $0.value.span.start.line >= line
    }
    guard !isOfSOPS, let leaf = named.max(by: { $0.path.count < $1.path.count }), leaf.secret == nil
    else { return [] }
    func others(_ file: EditableFile) -> [[String]: [UInt8]] {
      file.values.filter { $0.key != leaf.path }
    }
    return [value, EditableFile.quoted(value)].compactMap { written in
      let changed = try? with(content: Self.applying([(leaf.range, written)], to: text.bytes))
      return changed.flatMap { others($0) == others(self) ? $0.bytes : nil }
    }
  }
}
