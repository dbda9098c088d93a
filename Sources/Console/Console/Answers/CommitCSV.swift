import RecordModel
import Records

/// A list of commits as CSV.
struct CommitCSV {
  private var table: CSVTable = .init(headers: [
    "revision", "time", "result", "source", "commit", "author", "email", "merged by",
    "pull request",
    "subject", "body", "included commits", "prefix", "added", "changed", "removed", "permissions",
    "note", "approvers",
  ])

  var text: String { table.text }

  mutating func append(_ row: CommitRow) {
    let included: [String] = (row.includes ?? []).map {
      "\($0.commit?.short ?? "") \($0.author ?? ""): \($0.subject)"
        + ($0.approvers.map { " (approved by \(CSVTable.cell(approvers: $0)))" } ?? "")
        + ($0.body.map { "\n\($0)" } ?? "")
    }
    let counts: [Int?] = [row.counts?.added, row.counts?.changed, row.counts?.removed]
    var cells: [String?] = [
      row.revision?.description, row.time, row.result == .hand ? "manual" : row.result.rawValue,
      row.source,
      row.commit?.text, row.author, row.email, row.mergedBy.map(CSVTable.cell(account:)),
      row.pullRequest, row.subject, row.body,
      included.joined(separator: "\n"), row.folder,
    ]
    cells += counts.map { $0?.description }
    cells += [row.access?.joined(separator: "\n"), row.note]
    table.append(cells + [row.result == .applied ? CSVTable.cell(approvers: row.approvers) : nil])
  }
}
