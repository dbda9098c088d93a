import RecordModel
import Records

extension ReviewFacts {
  /// Returns the value of `CommitRecord.reviews`. It leaves out the commits about which nothing is known.
  func records(for record: CommitRecord) -> [ReviewRecord]? {
    var records: [ReviewRecord] = []
    for commit in ([record.facts.commit] + record.contributions.map(\.facts.commit)).uniqued(
      by: \.self)
    {
      guard let answer = pullRequests[commit] else { continue }
      let request: MergedPullRequest? = answer.value
      if let index: Int = records.firstIndex(where: { $0.pullRequest == request?.reference }) {
        records[index].commits.append(commit)
        continue
      }
      records.append(
        ReviewRecord(
          of: [commit], pullRequest: request?.reference,
          approvers: (request?.approvals ?? []).map(\.account).sorted().map(\.description),
          merger: request?.merger?.description))
    }
    return records.isEmpty ? nil : records
  }
}
