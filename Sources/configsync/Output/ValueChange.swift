import Compiler
import ConfigModel

/// A change of one value, as `diff`, `plan`, `show` and `history` print it.
struct ValueChange {
  private static let indent: String = "    "

  /// The previous value; nil if the key was added.
  let old: [UInt8]?
  /// The new value; nil if the key was removed.
  let new: [UInt8]?
  /// The diff; nil unless there are both values.
  let diff: ValueDiff?
  /// The change of type, such as ` (number → string)`; empty if the values show it.
  let typeRemark: String

  init(
    old: VisibleValue?, new: VisibleValue?, types: TypeChange? = nil, limits: DiffLimits = .terminal
  ) {
    let old: [UInt8]? = old.map { ValueChange.spelling($0.bytes, as: types?.old) }
    let new: [UInt8]? = new.map { ValueChange.spelling($0.bytes, as: types?.new) }
    self.old = old
    self.new = new
    typeRemark = types?.text.map { " (\($0))" } ?? ""
    diff = old.flatMap { old in new.map { ValueDiff(from: old, to: $0, limits: limits) } }
  }

  /// Returns the change that led to each version of a key. A deletion is nil.
  static func history(newestFirst versions: [VisibleValue?], types: [TypeChange?]) -> [ValueChange]
  {
    zip(zip(versions, versions.dropFirst() + [nil]), types).map { pair, types in
      ValueChange(old: pair.1, new: pair.0, types: types, limits: .brief)
    }
  }

  /// Returns a null as `null`, and a string on one line in quotes.
  private static func spelling(_ value: [UInt8], as type: TypeMark?) -> [UInt8] {
    if type == .null, value.isEmpty { return Array("null".utf8) }
    guard type == .string, Redactor.Value(stored: value) != .encrypted,
      !value.contains(UInt8(ascii: "\n")),
      let text = String(validating: value, as: UTF8.self)
    else { return value }
    return Array(Quoting.double(text).utf8)
  }

  /// Returns the diff for JSON output; nil unless the values are compared by line or by item.
  static func report(old: VisibleValue?, new: VisibleValue?) -> ValueDiff? {
    ValueChange(old: old, new: new, limits: .page).diff.flatMap { $0.pair == nil ? $0 : nil }
  }

  /// The beginning of the new value, or of the old one if the key was removed.
  var excerpt: String { ValueDiff.excerpt(of: new ?? old ?? [], limits: .terminal) }

  /// The new value in a list of versions. If it is long, only its change is given.
  var version: String {
    guard new != nil else { return "(deleted)" }
    guard let diff, old != new else { return ValueDiff.visible(excerpt) + typeRemark }
    return (diff.pair.map { ValueDiff.visible($0.new.text) + diff.remarks } ?? diff.summary)
      + typeRemark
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
    if let diff {
      return [style.yellow("~ \(key): \(diff.summary)\(typeRemark)\(suffix)")] + details(style)
    }
    let text: String =
      (old == nil && new == nil ? key : "\(key) = \(ValueDiff.visible(excerpt))") + suffix
    return [new == nil ? style.red("- " + text) : style.green("+ " + text)]
  }
}
