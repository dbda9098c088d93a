import Compiler
import RecordModel
import Records

/// The output of `log -o csv`.
struct LogCSV {
  private static let originHeaders: [String] = [
    "commit", "author", "email", "approvers", "merged by", "pull request", "subject", "note",
  ]

  private var table: CSVTable

  var text: String { table.text }

  /// Creates a row for each revision, and one for each further pull request that it has made live.
  init(_ changes: [PrintedCommit]) {
    table = CSVTable(headers: ["revision", "time", "source"] + Self.originHeaders)
    for change in changes {
      for part in ([change] + (change.includes ?? [])).uniqued(by: \.pullRequest) {
        table.append(Self.place(of: change) + Self.origin(part, gaps: []))
      }
    }
  }

  /// Creates a row for each changed key and permission. A revision that has none, or hides them, gets one without a key.
  init(_ patches: [RevisionPatch]) {
    table = CSVTable(
      headers: ["revision", "time", "source", "key", "change", "old value", "new value"]
        + Self.originHeaders)
    for patch in patches {
      let place: [String?] = Self.place(of: patch.change)
      for right in patch.access {
        let cells: [String?] = [
          right.prefix.description, "permission of \(right.identity)", right.old?.rawValue,
          right.new?.rawValue,
        ]
        table.append(place + cells + Self.origin(patch.change, gaps: []))
      }
      if patch.keys.isEmpty, patch.access.isEmpty || !patch.gaps.isEmpty {
        table.append(place + [nil, nil, nil, nil] + Self.origin(patch.change, gaps: patch.gaps))
      }
      for (key, origin) in zip(patch.keys, patch.origins) {
        let kind: String = key.value == nil ? "removed" : key.previous == nil ? "added" : "changed"
        table.append(
          place + [key.key, kind, key.previous?.wholeText, key.value?.wholeText]
            + Self.origin(origin, gaps: patch.gaps))
      }
    }
  }

  private static func place(of change: PrintedCommit) -> [String?] {
    [String(change.revision), change.appliedAt ?? change.authoredAt, change.source]
  }

  private static func origin(_ change: PrintedCommit, gaps: [String]) -> [String?] {
    let isCommit: Bool = change.kind == .commit
    let notes: [String?] = [
      isCommit ? nil : change.decision?.rawValue ?? change.kind.label, change.reason,
      change.rollback, change.reviewOverride?.reviewNote, change.gap, change.note,
    ]
    return [
      change.commit, change.author ?? change.user, change.email,
      isCommit ? CSVTable.cell(approvers: change.approvers) : nil,
      change.mergerAccount.map(CSVTable.cell(account:)) ?? change.mergedBy, change.pullRequest,
      change.title ?? change.subject, (notes.compactMap(\.self) + gaps).joined(separator: "; "),
    ]
  }
}
