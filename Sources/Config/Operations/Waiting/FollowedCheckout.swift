import GitSource
import Reconciler
import RecordModel
import Records

/// The checkout that `configsync dev` serves. Its head moves in any direction, so an earlier record of a commit says
/// nothing about the keys.
struct FollowedCheckout {
  /// The relation of a commit to the checkout.
  enum Position {
    /// The checkout contains the commit, and its latest commit for the source is the payload.
    case contained(head: CommitID)
    case missing(reason: String)

    /// The commit whose outcome counts; nil if none does.
    var head: CommitID? { if case .contained(let head) = self { head } else { nil } }

    /// Lets a report on `head` count as live only while the store has exactly that commit.
    func adjust(_ report: inout SourceReport) {
      switch self {
      case .missing(let reason):
        report.outcome = .waiting
        report.reason = reason
      case .contained(let head):
        let subject: String = "the checkout's commit \(head.short)"
        let isServed: Bool = [report.status.head?.commit, report.status.liveCommit].contains(head)
        switch report.outcome {
        case .refused, .rolloutFailed, .staged, .queued, .rolledBack(_, _, nil):
          report.reason = report.explanation(for: head.text, called: subject)
        case .live where isServed: break
        case .live, .unseen, .waiting, .skipped, .rolledBack, .removed, .stopped, .unknown:
          report.outcome = .waiting
          report.reason =
            "'configsync dev' does not serve \(subject) yet"
            + (report.obstacles.map { ": " + $0 } ?? "")
        }
      }
    }
  }

  private let directory: SourceDirectory
  private let revision: String
  private let repository: GitRepository

  /// Returns nil unless the source is that of `dev`, and its checkout can be opened.
  ///
  /// - Parameter clone: stands in for the checkout if `dev` runs in a container, where that has another path.
  init?(of status: SourceStatus, clone: GitRepository?) {
    guard let revision: String = status.registration?.checkout,
      let repository: GitRepository = [status.repository, clone?.path].lazy.compactMap({ path in
        path.flatMap { try? GitRepository($0, directory: status.directory) }
      }).first
    else { return nil }
    directory = status.directory
    self.revision = revision
    self.repository = repository
  }

  /// Returns nil if the checkout doesn't know the commit, which may belong to another source.
  func position(of name: String) throws -> Position? {
    guard let commit: CommitID = try? repository.resolve(name) else { return nil }
    let checkedOut: CommitID = try repository.resolve(revision)
    guard try repository.isAncestor(commit, of: checkedOut) else {
      let branch: String = repository.branchName(of: revision) ?? checkedOut.short
      return .missing(
        reason: "'configsync dev' follows '\(branch)', which doesn't contain \(commit.short)")
    }
    let history = DirectoryHistory(of: try GitRepository(repository.path, directory: directory))
    return .contained(head: try history.nearest(to: checkedOut))
  }
}
