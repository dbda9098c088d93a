import Compiler
import RecordModel

/// The JSON of an edit that has written nothing. It has the fields that scripts read from a successful one.
struct RefusedEdit: Encodable {
  struct Conflict: Encodable {
    let key: String
    let before, after, found: PrintedValue?

    init(_ row: Promotion.Conflicts.Row) {
      key = row.key.text
      before = row.before.map { PrintedValue($0) }
      after = row.after.map { PrintedValue($0) }
      found = row.found.map { PrintedValue($0) }
    }
  }

  let changes: [String] = []
  let files: [String] = []
  let warnings: [String] = []
  let pushed: Bool = false
  let live: Bool = false
  let message: String
  /// The errors of the edited files.
  var findings: [RefusalRecord.Finding]?
  /// The keys in which a promotion's destination has diverged.
  var conflicts: [Conflict]?

  /// Prints the JSON for an error that has ended an edit before its report, and returns the error.
  static func reporting(
    _ error: any Error, with diagnostics: [Diagnostic]? = nil, as form: OutputOptions
  ) throws
    -> any Error
  {
    // A report that ends with a failure has printed its own message.
    guard let failure = error as? CommandFailure, !failure.description.isEmpty else { return error }
    var refused = RefusedEdit(message: failure.description)
    refused.findings = diagnostics?.map { RefusalRecord.Finding($0) }
    try form.show(refused) {}
    return failure
  }
}
