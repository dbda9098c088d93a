/// The files that a source's keys come from: a commit, and the rollbacks that went live ahead of
/// the branch. Any clone can rebuild them from this description.
package struct LiveFiles: Hashable, Sendable, Codable {
  /// The change between two sets of files, applied to the live ones.
  package struct Rollback: Hashable, Sendable, Codable {
    package let from: LiveFiles
    package let to: LiveFiles
    /// The commit that makes the change; nil for an emergency rollback.
    package let commit: CommitID?
    /// True if the change includes policies and access.yaml; otherwise nil.
    package var restoresRules: Bool?
    /// True if files are merged key by key where that is possible; otherwise nil.
    package var mergesByKey: Bool?
    /// True if an emergency rollback leaves replaced secrets as they are; otherwise nil.
    package var keepsSecrets: Bool?
    /// The commit of a shared revision whose definitions alone go back; nil if all of the change is undone.
    package var part: CommitID?

    package init(commit: CommitID, parent: CommitID) {
      from = LiveFiles(parent)
      to = LiveFiles(commit)
      self.commit = commit
    }

    /// Creates the rollback of a commit whose change, or a part of it, a waiting one has made already.
    package init(commit: CommitID, undoing undone: CommitID, since earlier: CommitID) {
      from = LiveFiles(undone)
      to = LiveFiles(earlier)
      self.commit = commit
    }

    package init(emergencyFrom from: LiveFiles, to: LiveFiles, part: CommitID? = nil) {
      self.part = part
      self.from = from
      self.to = to
      commit = nil
    }
  }

  /// The limit of `rollbackCount`. Further rollbacks have to wait for the branch.
  package static let rollbackLimit: Int = 64

  package let commit: CommitID
  /// Oldest first.
  package private(set) var rollbacks: [Rollback] = []

  package init(_ commit: CommitID) { self.commit = commit }

  /// Derives the files that are live now from a source's stored fields.
  ///
  /// - Parameter amendment: the record of the head's revision, if that did not move the head.
  package init(head: CommitID, revision: Int64, amendment: CommitRecord?, hold: EmergencyHold?) {
    let plain = LiveFiles(head)
    // Whichever was written last includes the rollbacks of the other.
    guard let hold, hold.headRevision == revision else {
      self = amendment?.files ?? plain
      return
    }
    self = hold.files ?? plain.adding(Rollback(emergencyFrom: plain, to: LiveFiles(hold.commit)))
  }

  /// True if the store has a rollback that `commit` lacks.
  package var isAhead: Bool { !rollbacks.isEmpty }

  /// The commits of the rollbacks, oldest first.
  package var reverts: [CommitID] { rollbacks.compactMap(\.commit) }

  /// The commit that a message names for these files.
  package var latestCommit: CommitID {
    rollbacks.last.map { $0.commit ?? ($0.from == LiveFiles(commit) ? $0.to.latestCommit : commit) }
      ?? commit
  }

  /// The files after each rollback, oldest first, beginning with those of `commit` alone.
  package var stages: [LiveFiles] {
    rollbacks.reduce(into: [LiveFiles(commit)]) { $0.append($0[$0.count - 1].adding($1)) }
  }

  /// The number of rollbacks, including those that describe others.
  package var rollbackCount: Int {
    rollbacks.reduce(0) { $0 + 1 + $1.from.rollbackCount + $1.to.rollbackCount }
  }

  /// The same files without emergency rollbacks, which Git knows nothing about.
  package var committed: LiveFiles {
    var files: LiveFiles = self
    files.rollbacks.removeAll { $0.commit == nil }
    return files
  }

  package func adding(_ rollback: Rollback) -> LiveFiles {
    var files: LiveFiles = self
    files.rollbacks.append(rollback)
    return files
  }
}
