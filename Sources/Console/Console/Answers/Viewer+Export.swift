import NIOHTTP1
import RecordModel
import Records

extension Viewer {
  /// Answers `commits.csv`, which has the filters of `commits` and all of its pages.
  func export(_ filters: Query) async throws -> Reply {
    var query: Query = filters
    query["limit"] = String(ConsoleLimits.rows)
    var table = CommitCSV()
    var decisions: ArraySlice<CommitRow> = try await decisionRows(matching: filters)[...]
    for _ in 0..<ConsoleLimits.exportedPages {
      let page: CommitList = try await commits(query)
      let entries = try await records.entries(at: Set(page.commits.compactMap(\.revision)))
      for var row in page.commits {
        if let entry = row.revision.flatMap({ entries[$0] }), knows(entry.source) {
          try row.addDetails(of: entry)
        }
        while let next: CommitRow = decisions.first, next.revision ?? 0 > row.revision ?? .max {
          table.append(decisions.removeFirst())
        }
        table.append(row)
      }
      if let note: String = page.note {
        table.append(CommitRow(result: .unknown, subject: "", note: note))
      }
      guard let next: Int64 = page.next else {
        for row in decisions { table.append(row) }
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

  /// Returns the operators' decisions, latest first. They have neither a path nor a commit's result.
  private func decisionRows(matching filters: Query) async throws -> [CommitRow] {
    guard filters["path"] ?? "" == "", filters["result"] == nil else { return [] }
    let since: String? = try filters.time("since").map {
      timestamp(secondsSince1970: $0.lowerBound)
    }
    let until: String? = try filters.time("until").map {
      timestamp(secondsSince1970: $0.upperBound)
    }
    let names: [String] = sources.map(\.name).filter { $0 == filters["source"] ?? $0 }
    return try await records.decisions(
      of: names, in: 1...max(1, now), limit: ConsoleLimits.exportedPages * ConsoleLimits.rows
    )
    .filter { decision in
      let time: String = decision.record.time
      return time >= since ?? time && time <= until ?? time
        && decision.record.by == filters["author"] ?? decision.record.by
    }
    .map { decision in
      CommitRow(
        result: .decision, subject: decision.record.action.rawValue, revision: decision.revision,
        commit: decision.record.commit,
        source: decision.source, author: decision.record.by, time: decision.record.time,
        body: decision.record.reason)
    }
  }
}
