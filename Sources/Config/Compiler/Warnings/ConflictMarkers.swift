import ConfigModel

/// The warning about an unresolved merge conflict in a raw file. A parser reports those in other files.
enum ConflictMarkers {
  static func warnings(in bytes: [UInt8], file: String) -> [Diagnostic] {
    guard SourceText.contains(Array("\n>>>>>>> ".utf8), in: bytes) else { return [] }
    let lines: [ArraySlice<UInt8>] = bytes.split(
      separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    return lines.indices.filter { lines[$0].starts(with: "<<<<<<< ".utf8) }
      .prefix(CompilerLimits.mistakesPerFile).map { line in
        let start = SourcePosition(line: line + 1, column: 1)
        return Diagnostic(
          .textConflict, .warning, at: SourceSpan(file: file, start: start, end: start),
          "the file contains the markers of a merge conflict", hint: "resolve the conflict"
        ).asMistake()
      }
  }
}
