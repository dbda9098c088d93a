package import ConfigModel

extension Compilation {
  /// Keeps syntax errors from quoting a file that has lost a secret. Its values are unknown, so any line may have the plaintext.
  package mutating func hideUnparsedSecrets(in tree: SourceTree, after previous: SourceTree?) {
    let broken = Set(diagnostics.filter(\.isSyntaxError).map(\.span.file))
    let exposed: Set<String> = broken.filter {
      previous?.file(at: $0)?.secretMarks ?? 0 > tree.file(at: $0)?.secretMarks ?? 0
    }
    guard !exposed.isEmpty else { return }
    diagnostics =
      diagnostics.map { diagnostic in
        guard diagnostic.isSyntaxError, exposed.contains(diagnostic.span.file) else {
          return diagnostic
        }
        return Diagnostic(
          .secretDeclassified, at: diagnostic.span,
          "syntax error (\(diagnostic.code.rawValue)) in a file that has lost a secret, so its text is not shown",
          hint:
            "fix the syntax. If the secret is now plaintext, encrypt it again, and rotate it if it was pushed"
        )
      }.withoutQuotedSecrets
  }
}

extension Diagnostic {
  fileprivate var isSyntaxError: Bool {
    severity == .error
      && (code.rawValue.hasSuffix(".syntax") || code.rawValue.hasPrefix("yaml.")
        || code.rawValue.hasPrefix("key.") || code.rawValue.hasPrefix("text."))
  }
}

extension SourceTree.File {
  /// The number of secrets, counted without parsing the file.
  var secretMarks: Int {
    guard byteCount <= CompilerLimits.fileBytes, let bytes = try? bytes() else { return 0 }
    return [SealedValue.mark, SOPSCiphertext.mark, "!from", "$from"].map { Array($0.utf8) }
      .filter { SourceText.contains($0, in: bytes) }.reduce(0) { $0 + bytes.ranges(of: $1).count }
  }
}
