import Compiler
import GitSource
import RecordModel

/// The excuses of uncommitted changes. It reads no history, so what only the history could excuse is a warning.
struct WorkingTreeEvidence {
  private let repository: GitRepository
  private let head: CommitID?
  private let waivers: Set<Waiver>
  private let cache: CompileCache

  init(in repository: GitRepository, head: CommitID?, waivers: Set<Waiver>, cache: CompileCache) {
    self.repository = repository
    self.head = head
    self.waivers = waivers
    self.cache = cache
  }

  func verdict(on tree: SourceTree) throws -> Compilation {
    var admission = Admission(of: tree, after: history(from: head), cache: cache)
    admission.warn(aboutWhatNeeds: .earlierValues)
    return admission.verdict
  }

  /// Earlier commits are read only if the later ones don't compile.
  private func history(from latest: CommitID?) -> CommitHistory {
    let commits = DirectoryHistory(of: repository)
    var earlier = [latest]
    func commit(_ ago: Int) throws -> CommitID? {
      while earlier.count < ago {
        earlier.append(
          try earlier[earlier.count - 1].flatMap { try commits.facts(of: $0).parents.first })
      }
      return earlier[ago - 1]
    }
    return CommitHistory(
      by: nil, waivers: waivers, facts: { try commit($0).map { try repository.facts(of: $0) } },
      { try commit($0).map { try repository.tree(of: $0) } })
  }
}
