import ConfigModel

/// The lines of a file without their blanks, to trace edits through commits that don't compile.
struct FileLines {
  private let lines: [[UInt8]]
  private let counts: [[UInt8]: Int]

  init(of file: SourceTree.File?) {
    lines = ((try? file?.bytes()) ?? []).split(separator: 0x0a, omittingEmptySubsequences: false)
      .map { $0.filter { $0 > 0x20 } }
    counts = Dictionary(lines.filter { !$0.isEmpty }.map { ($0, 1) }, uniquingKeysWith: +)
  }

  /// Returns true if an edit wrote the given line. If that line is as in `original`, as at the start of a list,
  /// any part of the edit that remains counts.
  func keepsEdit(
    from before: FileLines, to after: FileLines, at line: Int?, since original: FileLines
  ) -> Bool {
    func remains(_ text: [UInt8]) -> Bool {
      after.counts[text] != before.counts[text] && after.counts[text] == counts[text]
    }
    if let line, let own: [UInt8] = lines.dropFirst(max(0, line - 1)).first,
      counts[own] != original.counts[own]
    {
      return remains(own)
    }
    return after.counts.keys.contains(where: remains) || before.counts.keys.contains(where: remains)
  }
}
