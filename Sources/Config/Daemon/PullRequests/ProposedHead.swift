import GitSource
import RecordModel

/// A commit that needs a status before it can be merged.
struct ProposedHead: Sendable {
  let commit: CommitID
  /// The pull requests with this head, newest first; for a merge queue's commit, the one that it merges.
  var requests: [OpenPullRequest]
  /// True if no branch has the commit.
  var isInFork: Bool = false
  /// Set for a merge queue's commit: the commit that it is built on, which has the entries before it.
  var queueBase: CommitID?

  /// - Parameters:
  ///   - requests: the open pull requests into `branch`.
  ///   - tips: the latest commit of each branch.
  static func all(
    of requests: [OpenPullRequest], into branch: String, tips: [(name: String, commit: CommitID)],
    includingForks: Bool
  ) -> [ProposedHead] {
    // GitHub's merge queue waits for the same required checks, on commits of its own.
    let queue: String = "gh-readonly-queue/\(branch)/pr-"
    var heads: [ProposedHead] = tips.filter { $0.name.hasPrefix(queue) }.map { name, commit in
      let parts: [Substring] = name.dropFirst(queue.count).split(separator: "-")
      return ProposedHead(
        commit: commit, requests: requests.filter { String($0.number)[...] == parts.first },
        queueBase: parts.last.flatMap { CommitID($0) })
    }
    let pushed = Set(tips.map(\.commit))
    for request in requests where includingForks || pushed.contains(request.head) {
      guard let index: Int = heads.firstIndex(where: { $0.commit == request.head }) else {
        heads.append(
          ProposedHead(
            commit: request.head, requests: [request], isInFork: !pushed.contains(request.head)))
        continue
      }
      // Anyone can give a branch the name of a queue, so a pull request's head is always judged against the tip.
      heads[index].requests.append(request)
      heads[index].queueBase = nil
    }
    return heads
  }

  /// The pull requests whose own head this is.
  var own: [OpenPullRequest] { requests.filter { $0.head == commit } }
}
