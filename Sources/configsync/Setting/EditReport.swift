import Compiler
import GitSource
import Operations
import RecordModel
import Records

/// The output of `KeyEditor`: text as the command proceeds, or one JSON object at its end.
struct EditReport {
  private struct Change: Encodable {
    let key: String
    let old: PrintedValue?
    let new: PrintedValue?
    /// The definition of a named key; nil for a key that changes with it.
    let place: String?
    let overrides: String?
  }

  private struct Answer: Encodable {
    let source: String?
    let commit: CommitID?
    let changes: [Change]
    let files: [String]
    let warnings: [String]
    let pushed: Bool
    let pullRequest: String?
    let live: Bool
    let revision: Int64?
    let message: String
  }

  let edit: KeyEdit
  var addedWarnings: [Diagnostic]
  private let directory: SourceDirectory
  private let form: OutputOptions
  private let style: HumanRenderer.Style
  var source: String?
  var commit: CommitID?
  /// The branch that has got the commit; nil if it was not pushed.
  var pushedTo: String?
  var pullRequest: String?
  /// The revision at which the change went live; nil if it has not.
  private(set) var revision: Int64?
  /// Nil if no source was found for the change.
  var coverage: ChangeCoverage?
  var forecasts: [ChangeForecast] = []

  init(
    _ edit: KeyEdit, message: EditMessage, in directory: SourceDirectory, form: OutputOptions,
    style: HumanRenderer.Style
  ) {
    self.edit = edit
    addedWarnings = edit.addedWarnings(given: message)
    self.directory = directory
    self.form = form
    self.style = style
  }

  var pushed: Bool { pushedTo != nil }

  private var changes: [VisibleChange] {
    let diff: KeySpaceDiff = edit.diff
    return diff.visible(
      given: (edit.before.diagnostics, edit.after.diagnostics),
      declassified: Declassification(in: diff)) + forecasts.flatMap(\.carried).uniqued(by: \.key)
  }

  /// The warnings that the edit adds.
  private var warnings: [String] {
    addedWarnings.map { warning in
      let hint: String? =
        switch edit.unsetKeys.isEmpty ? nil : warning.code {
        case .composeRemoved?: "the commit is refused unless its title has '[allow-prune]'"
        case .layerRemoved?:
          "'validate --strict' fails unless the commit's title has '[allow-prune]', which --allow-prune adds"
        default: warning.hint
        }
      return "\(text(of: warning.span)): \(warning.message) [\(warning.code.rawValue)]"
        + (hint.map { "; " + $0 } ?? "")
    }
      + edit.warnings
      + [coverage?.warning].compactMap(\.self) + forecasts.flatMap(\.warnings).uniqued(by: \.self)
  }

  func printChanges() {
    guard form.output == .text else { return }
    for change in changes {
      let suffix: String? = place(of: change.key).map { place in
        edit.unsetKeys.contains(where: change.key.overlaps)
          ? "  (inherits \(text(of: place.span)))"
          : "  (\(text(of: place.span))\(place.overridden.map { ", overrides " + text(of: $0) } ?? ""))"
      }
      let lines: [String] = ValueChange(
        old: change.old?.value, new: change.new?.value, types: change.types
      )
      .lines(key: printableLine(change.key.text), suffix: printableLine(suffix ?? ""), style)
      for line in lines { print(line) }
    }
    for file in edit.files where edit.tree.file(at: file) == nil {
      print(printableLine("\(directory.prefix + file) has no values left, and is deleted"))
    }
    for warning in warnings { print("warning: " + printableLine(warning)) }
    if let pushedTo, let commit { print("pushed \(commit.short) to '\(printableLine(pushedTo))'") }
    if pullRequest != nil, commit == nil { print("a pull request for this change is open already") }
  }

  /// Ends the report of a change whose commit was applied.
  mutating func finish(_ check: LiveCheck.Result, appliedAt applied: Int64?, remark: String = "")
    throws
  {
    revision = check.doubt == nil ? applied : nil
    let advice: String =
      check.doubt == nil ? "" : "; 'configsync history KEY' shows who changed them"
    try finish(check.summary(appliedAt: applied) + advice + remark)
  }

  /// - Parameter message: the last line, which says what is left to do.
  func finish(_ message: String) throws {
    let changes: [Change] = changes.map { change in
      Change(
        key: change.key.text, old: change.old.map { PrintedValue($0.value) },
        new: change.new.map { PrintedValue($0.value) },
        place: place(of: change.key).map { text(of: $0.span) },
        overrides: place(of: change.key)?.overridden.map(text))
    }
    let answer = Answer(
      source: source, commit: commit, changes: changes,
      files: edit.files.map { directory.prefix + $0 }, warnings: warnings,
      pushed: pushed, pullRequest: pullRequest, live: revision != nil, revision: revision,
      message: message)
    try form.show(answer) { print(printableLine(message)) }
  }

  private func place(of key: ConfigPath) -> KeyEdit.Place? {
    edit.keys.first(where: key.overlaps).flatMap { edit.places[$0] }
  }

  private func text(of span: SourceSpan) -> String { directory.prefix + span.fileAndLine }
}
