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
    /// Nil unless keys of other sources change.
    let sharedChanges: [Change]?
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
  private var handover: Handover = .nothing

  init(source: String?, preview: RollbackPreview, form: OutputOptions) {
    self.source = source
    self.preview = preview
    self.form = form
  }

  mutating func add(_ handover: Handover, of published: CommitID) {
    self.handover = handover
    commit = published
    if handover.isPushed { say("pushed") }
    guard case .proposed(_, isNew: false) = handover else { return }
    commit = nil
    say("a pull request for this rollback is open already")
  }

  func say(_ line: String) {
    if form.output == .text {
      print(printableLine(ClusterOptions.addressing(line, source: source)))
    }
  }

  func printPreview(title: String?) {
    guard form.output == .text else { return }
    if let title { print(printableLine(title)) }
    if let changes: [RollbackPreview.Change] = preview.changes {
      ChangeTable(rows: changes.map(Self.row), access: preview.access).printText(.plain)
    }
    if !preview.sharedChanges.isEmpty {
      print("in other sources:")
      ChangeTable(rows: preview.sharedChanges.map(Self.row)).printText(.plain)
    }
    for note in preview.notes { say(note) }
    for warning in preview.allWarnings { say("warning: " + warning) }
  }

  func finishDryRun() throws { try finish(DeliveryOutcome("dry run: nothing was changed")) }

  /// - Throws: `CommandFailure` if the outcome is a failure.
  func finish(_ outcome: DeliveryOutcome) throws {
    let message: String = ClusterOptions.addressing(outcome.message, source: source)
    let answer = Answer(
      source: source, commit: commit, changes: preview.changes?.map(Self.printed),
      sharedChanges: preview.sharedChanges.isEmpty ? nil : preview.sharedChanges.map(Self.printed),
      access: preview.access,
      notes: preview.notes,
      warnings: preview.allWarnings, pushed: handover.isPushed, pullRequest: handover.pullRequest,
      live: outcome.isLive, revision: outcome.revision, message: message)
    try form.show(answer) { say(message) }
    try outcome.exit()
  }

  private static func row(of change: RollbackPreview.Change) -> ChangeTable.Row {
    ChangeTable.Row(key: change.key, old: change.old, new: change.new, types: change.types)
  }

  private static func printed(_ change: RollbackPreview.Change) -> Change {
    Change(
      key: change.key, old: change.old.map { PrintedValue($0) },
      new: change.new.map { PrintedValue($0) })
  }
}
