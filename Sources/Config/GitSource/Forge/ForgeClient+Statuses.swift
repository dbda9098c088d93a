package import ConfigModel

/// Statuses of pull requests.
///
/// GitLab keeps a status in a pipeline of its commit. If the commit has none, as with merged results
/// pipelines, GitLab creates one and makes it the merge request's head pipeline. That would hide a
/// failure of the project's own, so a status is only ever added to the existing head pipeline.
///
/// Source: GitLab's `Ci::CreateCommitStatusService`.
extension ForgeClient {
  private struct MergeRequest: Decodable {
    struct Pipeline: Decodable {
      enum CodingKeys: String, CodingKey {
        case id, sha
        case project = "project_id"
      }

      var id: Int64
      var sha: String
      var project: Int64?
    }

    enum CodingKeys: String, CodingKey {
      case project = "target_project_id"
      case pipeline = "head_pipeline"
    }

    var project: Int64?
    var pipeline: Pipeline?
  }

  private struct Commit: Decodable {
    enum CodingKeys: String, CodingKey { case parents = "parent_ids" }

    var parents: [String]?
  }

  /// Sets the status of a commit that is proposed for a merge, without retrying.
  ///
  /// - Parameters:
  ///   - numbers: the open pull requests with this head; none for a merge queue's commit.
  ///   - previous: the status that the provider is known to have.
  /// - Returns: nil if one of GitLab's merge requests has no pipeline for this head yet.
  package func set(
    _ status: CommitStatus, of head: CommitID, inPullRequests numbers: [Int],
    replacing previous: CommitStatus? = nil
  )
    async throws -> RequestSender.Outcome?
  {
    guard address.kind == .gitlab else {
      return try await sender.send(address.request(status, of: head, token: token), to: address)
    }
    var isComplete: Bool = true
    for number in numbers {
      guard let pipeline = try await headPipeline(of: number, testing: head) else {
        isComplete = false
        continue
      }
      if status.state == .pending, previous?.state == .pending {
        // GitLab can't update a pending status. A canceled one holds the merge request until it is replaced.
        let fields = [
          "state": "canceled", "name": status.context, "pipeline_id": String(pipeline.id),
        ]
        let canceled = try await sender.send(
          address.request("statuses/\(pipeline.commit.text)", fields, token: token), to: address)
        guard case .delivered = canceled else { return canceled }
      }
      let request: OutgoingRequest = address.request(
        status, of: pipeline.commit, inPipeline: pipeline.id, token: token)
      let outcome: RequestSender.Outcome = try await sender.send(request, to: address)
      guard case .delivered = outcome else { return outcome }
    }
    return isComplete ? .delivered : nil
  }

  /// Sets the status of a commit of the followed branch, if that is the head of open merge requests.
  ///
  /// - Returns: nil if it is not. Without a pipeline to join, the status counts as delivered.
  package func setInMergeRequests(_ status: CommitStatus, ofFollowed commit: CommitID) async throws
    -> RequestSender.Outcome?
  {
    let numbers: [Int]
    do {
      numbers = try await openPullRequests().filter { $0.head == commit }.map(\.number)
    } catch let refusal as ForgeRefusal where refusal.status == 403 && refusal.isDenial {
      // The project has disabled merge requests.
      return nil
    }
    guard !numbers.isEmpty else { return nil }
    return try await set(address.lasting(status), of: commit, inPullRequests: numbers) ?? .delivered
  }

  /// Returns the IDs of the head pipelines of some merge requests. A new one lacks the earlier statuses.
  package func headPipelines(ofMergeRequests numbers: [Int]) async throws -> [Int64] {
    var pipelines: [Int64] = []
    for number in numbers {
      let request: MergeRequest = try await call("GET", "merge_requests/\(number)")
      if let pipeline = request.pipeline { pipelines.append(pipeline.id) }
    }
    return pipelines
  }

  /// Returns the head pipeline of a merge request, unless it tests another commit than `head`.
  private func headPipeline(of number: Int, testing head: CommitID) async throws
    -> (id: Int64, commit: CommitID)?
  {
    let request: MergeRequest = try await call("GET", "merge_requests/\(number)")
    // A fork's pipeline is in another project, where the token can't add a status.
    guard let pipeline = request.pipeline, let commit = CommitID(pipeline.sha),
      (pipeline.project ?? request.project) == request.project
    else { return nil }
    if commit == head { return (pipeline.id, commit) }
    // After a push, the previous head's pipeline stays until the new one exists. Its commit is the
    // previous head or a trial merge of that, so only the parents tell it from a current trial merge.
    let trial: Commit = try await call("GET", "repository/commits/\(commit.text)")
    return trial.parents?.dropFirst().contains(head.text) == true ? (pipeline.id, commit) : nil
  }
}
