import Compiler
import RecordModel
import Records

/// A changed key in the JSON of `show` and `log --patch`.
struct PrintedKeyChange: Encodable {
  var key: String
  var kind: String
  var value: PrintedPastValue?
  var previous: PrintedPastValue?
  var diff: ValueDiff?
  /// True if the store has compacted one of the values, and it was read from Git; otherwise nil.
  var fromGit: Bool?
  var types: TypeChange?
  /// The reason for the write, and the commit and author of the value.
  var cause: ChangeOrigin.Kind
  var commit: String?
  var author: String?
  /// See `PrintedCommit`.
  var pullRequest: String?
  var approvers: [String]?
  var mergerAccount: String?

  init(_ change: RevisionChanges.Change, by origin: PrintedCommit) {
    key = String(decoding: change.key, as: UTF8.self)
    kind = change.new == .absent ? "delete" : "put"
    value = change.shownNew.ifPresent
    previous = change.shownOld.ifPresent
    diff = ValueChange.report(old: change.shownOld.value, new: change.shownNew.value)
    fromGit = change.old.isFromGit || change.new.isFromGit ? true : nil
    types = change.types
    cause = origin.kind
    commit = origin.commit
    author = origin.author
    pullRequest = origin.pullRequest
    approvers = origin.approvers
    mergerAccount = origin.mergerAccount
  }
}
