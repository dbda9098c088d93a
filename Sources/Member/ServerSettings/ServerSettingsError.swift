import ConfigModel

/// An invalid or unsupported setting of a member. The description may quote the user's input.
package struct ServerSettingsError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }

  /// Lists the errors of a settings file. It quotes no line, since one may hold a key by mistake.
  init(_ diagnostics: [Diagnostic], in path: String) {
    let errors: [String] = diagnostics.sortedByPlace().map { found in
      "\(path):\(found.span.start.line): \(found.message)\(found.hint.map { " (\($0))" } ?? "")"
    }
    self.init(errors.joined(separator: "; "))
  }
}
