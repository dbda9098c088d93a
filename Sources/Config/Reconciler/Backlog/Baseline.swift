import Compiler
import RecordModel

/// The live state that a source's waiting commits are compared with, and the rules and decisions in force.
struct Baseline {
  /// Nil before the source's first commit.
  var files: LiveFiles?
  var mode: SourceMode = .following
  /// True if the source's record says that it is suspended, which it also does during an emergency hold.
  var isHeld: Bool = false
  var rejections: [CommitID: RejectionRecord] = [:]
  var skipsOverwritten: Bool = Settings().skipsOverwritten
  /// Nil if the source stages no commits.
  var staging: RolloutSettings?
  /// Nil if there is no freeze, or if an operator has overridden it.
  var freeze: Freeze?
  /// True if the next commit can't be validated or written right now. Only a rollback can pass it.
  var hasOutage: Bool = false
  /// True during a first sync, which may replay old commits.
  var isFirstSync: Bool = false
  /// The number of waiting commits that each get their own revision, whatever follows them.
  var replayCount: Int = 0
  /// The number of waiting commits that the next revision must include.
  var catchUpCount: Int = 0
  /// The number of waiting commits that may have been live before.
  var presumedLiveCount: Int = 0
  /// True if the store was restored, and the source has yet to catch up.
  var isRestored: Bool = false
  /// The files that must be written before any waiting commit.
  var restoring: CatchUp?
  /// True if consumers wait for the end of a restore, and the reconciler has the branch's latest commit.
  var mayEndRestore: Bool = false

  /// Returns true if a waiting commit is part of a first sync or a catch-up.
  func mayHaveBeenLive(commitAt index: Int) -> Bool {
    files == nil || index < presumedLiveCount || index < catchUpCount && isRestored
  }

  /// Returns the excuse that a waiting commit has by its place on the branch.
  func excuse(ofCommitAt index: Int) -> Excuse? {
    isFirstSync ? .firstSync : index < presumedLiveCount ? .replay : nil
  }
}
