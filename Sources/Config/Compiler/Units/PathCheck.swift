import ConfigModel

/// The check that a file's kind and path allow it to be published.
enum PathCheck {
  /// Returns whether the file can be used. Reports links, submodules and paths that can't become
  /// keys.
  ///
  /// - Parameter isWanted: whether the file is to be published; if not, only submodules are
  ///   reported.
  static func isUsable(
    _ file: SourceTree.File, isWanted: Bool, _ diagnostics: inout [Diagnostic]
  ) -> Bool {
    let place = SourceSpan(file: file.path)
    switch file.kind {
    case .file: break
    case .symlink:
      guard isWanted else { return false }
      diagnostics.append(
        Diagnostic(
          .fileSymlink, at: place,
          "a symbolic link can only be a layer of 'compose' that leads to a file of this source",
          hint: "replace the link with a regular file, or exclude it with 'ignore: true' under "
            + "'files'"))
      return false
    case .submodule:
      diagnostics.append(
        Diagnostic(
          .fileSubmodule, at: place, "a submodule can't be published",
          hint: "exclude it with 'ignore: true' under 'files'"))
      return false
    }
    guard isWanted, !isGood(file.path) else { return true }
    diagnostics.append(
      Diagnostic(
        .pathInvalid, at: place, "the path can't be converted to a key",
        hint: "names must be valid UTF-8 of at most \(CompilerLimits.nameBytes) bytes, without "
          + "control characters or '\\'"))
    return false
  }

  private static func isGood(_ path: String) -> Bool {
    let parts = path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    return path.utf8.count <= CompilerLimits.pathBytes && parts.count <= CompilerLimits.pathDepth
      && parts.allSatisfy { part in
        !part.isEmpty && !part.elementsEqual(".".utf8) && !part.elementsEqual("..".utf8)
          && part.count <= CompilerLimits.nameBytes
      }
      && path.unicodeScalars.allSatisfy { scalar in
        scalar.value >= 0x20 && scalar.value != 0x7f && scalar != "\\" && scalar.value != 0xfffd
      }
  }
}
