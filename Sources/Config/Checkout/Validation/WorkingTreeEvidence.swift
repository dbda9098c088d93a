import Compiler
import Foundation
import GitSource
import RecordModel

/// The excuses of uncommitted changes. It reads no history, so what only the history could excuse is a warning.
struct WorkingTreeEvidence {
  private static let scissors: String = "------------------------ >8 ------------------------"

  private let repository: GitRepository
  private let head: CommitID?
  private let waivers: Set<Waiver>
  private let message: CommitFacts?
  private let cache: CompileCache

  /// - Parameter message: the file that Git gives to a commit-msg hook.
  init(
    in repository: GitRepository, head: CommitID?, waivers: Set<Waiver>, message: String?,
    cache: CompileCache
  ) throws {
    self.repository = repository
    self.head = head
    self.cache = cache
    // A trial commit has its trailers and its title read as the real one will.
    self.message = try head.flatMap { head in
      try message.map {
        try repository.facts(
          of: repository.commit(
            .tree(repository.facts(of: head).tree), onto: head, by: "configsync", email: "unknown",
            message: Self.withoutComments($0)))
      }
    }
    self.waivers = waivers.union(Waiver.all(in: self.message?.trailers ?? []))
  }

  func verdict(on tree: SourceTree) throws -> Compilation {
    let own = verdict(on: tree, after: head)
    guard own.keySpace == nil, let merged = commit(in: "MERGE_HEAD") else { return own }
    // A merge adds nothing that one of its parents has. That branch has answered for it, perhaps with a waiver.
    var other = verdict(on: tree, after: try DirectoryHistory(of: repository).nearest(to: merged))
    let errors = other.diagnostics.filter { $0.severity == .error }
    let shared = own.diagnostics.filter {
      $0.severity == .error && errors.contains(where: $0.isSameProblem)
    }
    other.diagnostics = own.diagnostics.filter { $0.severity != .error || shared.contains($0) }
    other.keySpace = shared.isEmpty ? compileValues(tree, cache: cache).keySpace : nil
    return other
  }

  private func verdict(on tree: SourceTree, after parent: CommitID?) -> Compilation {
    var history = history(from: parent)
    history.message = message
    var admission = Admission(of: tree, after: history, cache: cache)
    admission.warn(aboutWhatNeeds: .earlierValues)
    if message?.claimsRevert == true || commit(in: "REVERT_HEAD") != nil {
      admission.warn(aboutWhatNeeds: .rollback)
      admission.warn(aboutWhatNeeds: .undoneRevisions)
    }
    return admission.verdict
  }

  /// Returns the commit that an unfinished merge or revert is about; nil if there is none.
  private func commit(in name: String) -> CommitID? {
    (try? String(contentsOfFile: repository.gitDirectory + "/" + name, encoding: .utf8)).flatMap {
      CommitID($0.prefix(while: \.isHexDigit))
    }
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

  /// Git removes its instructions, and the diff of `--verbose`, only after the hook. A title may start with `#12`.
  private static func withoutComments(_ text: String) -> String {
    text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).prefix {
      !$0.hasSuffix(scissors)
    }
    .filter { $0.first != "#" || $0.dropFirst().first?.isWhitespace == false }.drop(
      while: \.isEmpty
    )
    .joined(separator: "\n") + "\n"
  }
}
