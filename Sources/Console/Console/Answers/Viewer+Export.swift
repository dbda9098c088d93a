import NIOHTTP1
import Records

extension Viewer {
  /// Answers `commits.csv`, which has the filters of `commits` and all of its pages.
  func export(_ filters: Query) async throws -> Reply {
    var query: Query = filters
    query["limit"] = String(ConsoleLimits.rows)
    var table = CommitCSV()
    for _ in 0..<ConsoleLimits.exportedPages {
      let page: CommitList = try await commits(query)
      let entries = try await records.entries(at: Set(page.commits.compactMap(\.revision)))
      for var row in page.commits {
        if let entry = row.revision.flatMap({ entries[$0] }), knows(entry.source) {
          try row.addDetails(of: entry)
        }
        table.append(row)
      }
      if let note: String = page.note {
        table.append(CommitRow(result: .unknown, subject: "", note: note))
      }
      guard let next: Int64 = page.next else {
        return Reply(
          headers: [
            "content-type": "text/csv; charset=utf-8",
            "content-disposition": "attachment; filename=\"commits.csv\"",
          ],
          body: Array(table.text.utf8))
      }
      query["after"] = String(next)
    }
    throw ConsoleError(
      .impossible, "There are too many commits for one export. Choose a shorter period.")
  }
}
