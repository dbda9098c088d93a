package import GitSource
import RecordModel
package import Records

extension PeerSources {
  /// Creates a search that also uses the facts of the user's clone, if there is one.
  package init(in records: RecordReader, clone: GitRepository?) {
    self.init(in: records)
    guard let clone else { return }
    defaultBranch = clone.defaultBranch
    isInClone = { (try? clone.holds($0)) == true }
    isAncestor = { commit, head in
      // The clone may lack either commit, or the history between them.
      guard let id: CommitID = try? clone.resolve(commit), (try? clone.holds(head)) == true else {
        return nil
      }
      if (try? clone.isAncestor(id, of: head)) == true { return true }
      return (try? clone.isAncestor(head, of: id)) == true ? false : nil
    }
  }
}
