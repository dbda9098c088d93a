import Compiler
import Operations
import RecordModel

/// The output of `rollback`: text as the command proceeds, or one JSON object at its end.
struct RollbackReport {
  private struct Change: Encodable {
    let key: String
    let old: PrintedValue?
    let new: PrintedValue?
  }

  private struct Answer: Encodable {
    let source: String?
    let commit: CommitID?
    let changes: [Change]?
    let access: [AccessDifference]
    let notes: [String]
    let warnings: [String]
    let pushed: Bool
    let pullRequest: String?
    let live: Bool
    let revision: Int64?
    let message: String
  }

  let source: String?
  let preview: RollbackPreview
  let form: OutputOptions
  var commit: CommitID?
  var pushed: Bool = false
  var pullRequest: String?
  var isLive: Bool = false
  var revision: Int64?
  /// The end of a last line that says that the rollback is live.
  var remark: String = ""

  func say(_ line: String) {
    if form.output == .text { print(printableLine(line)) }
  }

  func printPreview(title: String?) {
    guard form.output == .text else { return }
    if let title { say(title) }
    if let changes: [RollbackPreview.Change] = preview.changes {
      let rows: [ChangeTable.Row] = changes.map {
        ChangeTable.Row(key: $0.key, old: $0.old, new: $0.new, types: $0.types)
      }
      ChangeTable(rows: rows, access: preview.access).printText(.plain)
    }
    for note in preview.notes { say(note) }
    for warning in preview.allWarnings { say("warning: " + warning) }
  }

  /// Ends a rollback that has nothing to write.
  ///
  /// - Throws: `CommandFailure` if the store has other values nonetheless.
  mutating func finishUnchanged(_ message: String) throws {
    isLive = preview.manualStep == nil
    try finish(preview.manualStep.map { "not live: no commit is left to undo. " + $0 } ?? message)
    if !isLive { throw CommandFailure(.no, "") }
  }

  func finishDryRun() throws { try finish("dry run: nothing was changed") }

  /// - Parameter summary: the last line, which says whether the rollback is live.
  func finish(_ summary: String) throws {
    let message: String = summary + (isLive ? remark : "")
    let changes: [Change]? = preview.changes?.map { change in
      Change(
        key: change.key, old: change.old.map { PrintedValue($0) },
        new: change.new.map { PrintedValue($0) })
    }
    let answer = Answer(
      source: source, commit: commit, changes: changes, access: preview.access,
      notes: preview.notes,
      warnings: preview.allWarnings, pushed: pushed, pullRequest: pullRequest,
      live: isLive, revision: revision, message: message)
    try form.show(answer) { say(message) }
  }
}
