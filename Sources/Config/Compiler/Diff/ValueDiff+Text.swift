extension ValueDiff {
  /// A line of the diff as plain text, with its sign. Headings and remarks have no kind.
  package struct TextLine: Sendable {
    package var kind: Line.Kind?
    package var text: String
  }

  /// The size of the change, such as `+2 -1 lines`; `3 → 5` for two single lines.
  package var summary: String {
    if let (old, new) = pair {
      return "\(Self.visible(old.text)) → \(Self.visible(new.text))" + remarks
    }
    let counts: [String] = (added > 0 ? ["+\(added)"] : []) + (removed > 0 ? ["-\(removed)"] : [])
    return counts.joined(separator: " ") + (added + removed == 1 ? " line" : " lines") + remarks
  }

  /// Returns a value's text, or `(empty)` if it has none.
  package static func visible(_ text: String) -> String { text.isEmpty ? "(empty)" : text }

  /// The note and the truncation of a pair, in parentheses after a space; empty if there is neither.
  package var remarks: String {
    let remarks: [String] =
      (note.map { [$0.rawValue] } ?? []) + (isTruncated && pair != nil ? ["truncated"] : [])
    return remarks.isEmpty ? "" : " (\(remarks.joined(separator: "; ")))"
  }

  /// The hunks in the style of a unified diff; empty if `summary` shows both values.
  package var textLines: [TextLine] {
    guard pair == nil else { return [] }
    var text: [TextLine] = []
    for hunk in hunks {
      let heading: String = hunk.path ?? "line \(hunk.newLine)"
      text.append(TextLine(kind: nil, text: "@@ \(heading) @@"))
      for line in hunk.lines {
        let sign: String =
          switch line.kind {
          case .same: " "
          case .removed: "-"
          case .added: "+"
          }
        let remark: String = line.isMoved ? "  (moved)" : ""
        text.append(TextLine(kind: line.kind, text: "\(sign) \(line.text)\(remark)"))
      }
    }
    if omitted > 0 {
      let lines: String = omitted == 1 ? "line is" : "lines are"
      text.append(TextLine(kind: nil, text: "… \(omitted) more changed \(lines) not shown"))
    } else if isTruncated {
      text.append(TextLine(kind: nil, text: "… long lines are truncated"))
    }
    return text
  }
}
