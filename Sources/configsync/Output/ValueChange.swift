import Compiler

/// A change of one value, as `diff`, `plan`, `show` and `history` print it.
///
/// Secrets must be redacted before they get here.
struct ValueChange {
  private static let indent: String = "    "

  /// The previous value; nil if the key was added.
  let old: [UInt8]?
  /// The new value; nil if the key was removed.
  let new: [UInt8]?
  /// The diff; nil unless there are both values.
  let diff: ValueDiff?

  init(old: [UInt8]?, new: [UInt8]?, limits: DiffLimits = .terminal) {
    self.old = old
    self.new = new
    diff = old.flatMap { old in new.map { ValueDiff(from: old, to: $0, limits: limits) } }
  }

  /// Returns the change that led to each version of a key. A deletion is nil.
  static func history(newestFirst versions: [[UInt8]?]) -> [ValueChange] {
    zip(versions, versions.dropFirst() + [nil]).map {
      ValueChange(old: $1, new: $0, limits: .brief)
    }
  }

  /// Returns the diff for JSON output; nil unless the values are compared by line or by item.
  static func report(old: [UInt8]?, new: [UInt8]?) -> ValueDiff? {
    ValueChange(old: old, new: new, limits: .page).diff.flatMap { $0.pair == nil ? $0 : nil }
  }

  /// The beginning of the new value, or of the old one if the key was removed.
  var excerpt: String { ValueDiff.excerpt(of: new ?? old ?? [], limits: .terminal) }

  /// The new value in a list of versions. If it is long, only its change is given.
  var version: String {
    guard new != nil else { return "(deleted)" }
    guard let diff, old != new else { return excerpt }
    return diff.pair.map { $0.new.text + diff.remarks } ?? diff.summary
  }

  /// Returns the indented lines of the diff; none if the change fits on one line.
  func details(_ style: HumanRenderer.Style) -> [String] {
    (diff?.textLines ?? []).map { line in
      switch line.kind {
      case .removed: Self.indent + style.red(line.text)
      case .added: Self.indent + style.green(line.text)
      case .same, nil: Self.indent + line.text
      }
    }
  }

  /// Returns a line with the key and the change, followed by the details.
  ///
  /// - Parameter suffix: text for the end of the first line.
  func lines(key: String, suffix: String = "", _ style: HumanRenderer.Style) -> [String] {
    if let diff { return [style.yellow("~ \(key): \(diff.summary)\(suffix)")] + details(style) }
    let text: String = (old == nil && new == nil ? key : "\(key) = \(excerpt)") + suffix
    return [new == nil ? style.red("- " + text) : style.green("+ " + text)]
  }
}
