package import GitSource
package import RecordModel

/// The branch of a remote that gets a new commit, as of one fetch.
package struct DeliveryBranch {
  package enum PushResult {
    /// The payload is the reason why the user's checkout of the branch was not updated.
    case pushed(checkoutProblem: String?)
    /// Another push came first. The payload is the branch with it.
    case overtaken(DeliveryBranch)
  }

  private enum Route {
    case temporary(TemporaryClone)
    /// The name of a remote of the user's clone.
    case remote(String)
  }

  package let name: String
  package let tip: CommitID
  package let url: String
  package let repository: GitRepository
  private let route: Route

  /// Checks out a branch of a temporary clone.
  ///
  /// - Parameter repository: the clone, opened at the source's directory.
  package init(
    named name: String, in clone: TemporaryClone, of url: String, as repository: GitRepository
  ) async throws {
    try await clone.checkOut(name)
    self.name = clone.branch
    self.url = url
    self.repository = repository
    tip = try repository.resolve()
    route = .temporary(clone)
  }

  /// Fetches a branch into the user's clone.
  ///
  /// - Parameter remote: nil for the branch's upstream.
  package init(named name: String, from remote: String?, into repository: GitRepository)
    async throws
  {
    let fetched: RemoteBranch = try await repository.fetch(branch: name, from: remote)
    self.name = fetched.name
    self.repository = repository
    tip = fetched.tip
    url = repository.url(ofRemote: fetched.remote)
    route = .remote(fetched.remote)
  }

  package func refetched() async throws -> DeliveryBranch {
    switch route {
    case .temporary(let clone):
      try await clone.fetch()
      return try await DeliveryBranch(named: name, in: clone, of: url, as: repository)
    case .remote(let remote):
      return try await DeliveryBranch(named: name, from: remote, into: repository)
    }
  }

  /// Fetches the history that a shallow clone lacks, with the credentials that only this clone may have.
  ///
  /// - Precondition: the clone is shallow.
  package func completeHistory() async throws {
    guard case .remote(let remote) = route else { return }
    try await repository.unshallow(branch: name, from: remote)
  }

  /// Adds a child of `tip` to the branch. A clone that has the branch checked out follows if it can.
  ///
  /// - Throws: `GitError` if the remote has refused the commit.
  package func push(_ commit: CommitID) async throws -> PushResult {
    do {
      try await push(commit, as: name)
    } catch {
      // The pause keeps the losers from meeting again.
      try await Task.sleep(for: .milliseconds(.random(in: 50...250)))
      // If the fetch fails too, the push's error says more.
      guard let current: DeliveryBranch = try? await refetched(), current.tip != tip else {
        throw error
      }
      // A push can fail after the server has accepted it.
      guard try repository.isAncestor(commit, of: current.tip) else { return .overtaken(current) }
    }
    return .pushed(checkoutProblem: advanceCheckout(to: commit))
  }

  /// Creates or advances any branch of the same remote.
  package func push(_ commit: CommitID, as branch: String) async throws {
    switch route {
    case .temporary(let clone): try await clone.push(commit, as: branch)
    case .remote(let remote): try await repository.push(commit, as: branch, to: remote)
    }
  }

  /// Returns the reason why the checkout stays behind; nil if it doesn't.
  private func advanceCheckout(to commit: CommitID) -> String? {
    guard repository.branchName(of: "HEAD") == name else { return nil }
    do {
      guard try repository.isAncestor(repository.resolve(), of: commit) else {
        return "it has changes of its own"
      }
      try repository.advance(to: commit)
      return nil
    } catch {
      return "\(error)"
    }
  }
}
