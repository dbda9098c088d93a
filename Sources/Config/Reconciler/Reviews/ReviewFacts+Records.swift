import Compiler
import RecordModel
import Records

extension ReviewFacts {
  /// Returns the value of `CommitRecord.reviews`. It leaves out the commits about which nothing is known.
  func records(for record: CommitRecord) -> [ReviewRecord]? {
    let requests: [MergedPullRequest] = ([record.facts] + (record.includes ?? []).map(\.facts))
      .compactMap { pullRequests[$0.commit]?.value }.uniqued(by: \.reference)
    var records: [ReviewRecord] = []
    for commit in ([record.facts] + record.contributions.map(\.facts)).uniqued(by: \.commit) {
      guard let found: ReviewRecord = self.record(of: commit, beside: requests) else { continue }
      if let index: Int = records.firstIndex(where: {
        ($0.pullRequest, $0.approvers ?? []) == (found.pullRequest, found.approvers ?? [])
      }) {
        records[index].commits.append(commit.commit)
      } else {
        records.append(found)
      }
    }
    return records.isEmpty ? nil : records
  }

  private func record(of commit: CommitFacts, beside requests: [MergedPullRequest]) -> ReviewRecord?
  {
    let answer: Answer<MergedPullRequest?>? = pullRequests[commit.commit]
    let trailers: [Approval] = [commit.commit, answer?.value?.last].compactMap {
      $0.map(Approval.commit)
    }
    // A commit that lacked its approval has gone live through the pull request with its trailer.
    for request in requests {
      let approvals: [PullRequestApproval] = request.approvals.filter {
        trailers.contains(where: $0.covers)
      }
      if !approvals.isEmpty { return ReviewRecord(of: commit, in: request, approvals: approvals) }
    }
    guard let answer else { return nil }
    if let request: MergedPullRequest = answer.value {
      return ReviewRecord(of: commit, in: request, approvals: request.approvals)
    }
    // Where Git shows a merge that the provider doesn't, its records may only be late.
    let looksMerged: Bool =
      commit.parents.count > 1 || commit.committer.email != commit.author.email
      || MergeRecord(of: commit).pullRequest != nil
    return looksMerged && !answer.isSettled
      ? nil : ReviewRecord(of: [commit.commit], pullRequest: nil, approvers: [], merger: nil)
  }
}

extension ReviewRecord {
  fileprivate init(
    of commit: CommitFacts, in request: MergedPullRequest, approvals: [PullRequestApproval]
  ) {
    let isUnknown: Bool = approvals.isEmpty && request.problem != nil
    self.init(
      of: [commit.commit], pullRequest: request.reference,
      approvers: isUnknown ? nil : approvals.map(\.account).sorted().map(\.description),
      merger: request.merger?.description)
  }
}
