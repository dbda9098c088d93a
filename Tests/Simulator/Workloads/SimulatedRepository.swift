import Reconciler
import RecordModel
import Synchronization

/// A Git branch in memory.
final class SimulatedRepository: ConfigSource {
  private struct State {
    var commits: [(id: CommitID, tree: SourceTree)] = []
  }
  private let state: Mutex<State> = Mutex(State())
  private let origin: SimulatedRepository?

  /// - Parameter origin: the branch whose commits `refresh` fetches; nil for a new branch.
  init(cloning origin: SimulatedRepository? = nil) {
    self.origin = origin
    refresh()
  }

  var ids: [CommitID] { state.withLock { $0.commits.map(\.id) } }

  /// Adds a commit whose id is its number.
  @discardableResult
  func commit(_ files: [String: String]) -> CommitID? {
    state.withLock { state in
      let digits = String(state.commits.count + 1, radix: 16)
      let id = CommitID(String(repeating: "0", count: 40 - digits.count) + digits)
      if let id {
        state.commits.append((id, SourceTree(contents: files.mapValues { Array($0.utf8) })))
      }
      return id
    }
  }

  var branch: String? { "main" }

  func refresh() {
    guard let fetched: State = origin?.state.withLock({ $0 }) else { return }
    state.withLock { $0 = fetched }
  }

  func tip() -> CommitID { state.withLock { $0.commits[$0.commits.count - 1].id } }

  func resolve(_ revision: String) throws -> CommitID {
    guard let id = CommitID(revision) else { throw StoreFailure.refused("no such commit") }
    return id
  }

  private func place(of id: CommitID) throws -> Int {
    let found = state.withLock { $0.commits.firstIndex { $0.id == id } }
    guard let found else { throw StoreFailure.refused("no such commit") }
    return found
  }

  func facts(of id: CommitID) throws -> CommitFacts {
    let number = try place(of: id)
    let person = CommitFacts.Person(
      name: "Ada", email: "ada@example.com", secondsSince1970: Int64(number), offsetMinutes: 0)
    return CommitFacts(
      commit: id, parents: number == 0 ? [] : [ids[number - 1]], tree: "t", author: person,
      committer: person, subject: "commit \(number)")
  }

  func tree(of id: CommitID) throws -> SourceTree {
    let number = try place(of: id)
    return state.withLock { $0.commits[number].tree }
  }

  func holds(_ id: CommitID) -> Bool { ids.contains(id) }

  func firstParents(from tip: CommitID, until end: CommitID?, limit: Int) throws -> [CommitID] {
    let last = try place(of: tip)
    let all = Array(ids[...last].reversed())
    guard let end, let stop = all.firstIndex(of: end) else { return Array(all.prefix(limit)) }
    return Array(all[..<stop].prefix(limit))
  }

  func isAncestor(_ ancestor: CommitID, of commit: CommitID) throws -> Bool {
    try place(of: ancestor) <= place(of: commit)
  }

  func commits(reachableFrom tip: CommitID, butNotFrom end: CommitID?) throws -> [CommitID] {
    try firstParents(from: tip, until: end, limit: .max).reversed()
  }

  func signature(of commit: CommitID) -> SignatureVerdict { .missing }
}
