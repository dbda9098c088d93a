import Compiler
import ConfigModel
import ConfigSyncClient

extension Explanation {
  /// Text for people: the key with its value, then an aligned line for each file that sets the key
  /// (place, text, verdict) and a line for each reference.
  ///
  /// - Parameter item: the published item. Its type is shown if the value suggests another one.
  func text(of item: KeySpace.Item?) -> String {
    let type: String =
      item.flatMap {
        $0.mark == nil || $0.secret != nil && $0.type == .string ? nil : " (\($0.typeName))"
      } ?? ""
    let name = printableLine(key.text)
    var lines = [value.map { "\(name) = \(printable($0))\(type)" } ?? "\(name) is not published"]
    let rows = steps.map { step in
      (
        "\(step.span.file):\(step.span.start.line):\(step.span.start.column)",
        printableLine(step.text), step.verdict.rawValue
      )
    }
    let width = rows.map(\.0.count).max() ?? 0
    let middle = min(rows.map(\.1.count).max() ?? 0, 40)
    for (place, said, verdict) in rows {
      lines.append(
        "  \(padded(printableLine(place), width))  \(padded(said, middle))  \(verdict)")
    }
    for link in links {
      let place = "\(link.span.file):\(link.span.start.line):\(link.span.start.column)"
      lines.append("  \(printableLine(place)) refers to \(printableLine(link.target.text))")
    }
    return lines.joined(separator: "\n")
  }

  private func padded(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(0, width - text.count))
  }
}

extension KeySpace.Item {
  /// The name of the value's type, as in the output of `get`.
  var typeName: String {
    // The bytes of a sealed scalar are only a placeholder.
    guard secret == nil || type == .json else { return type.rawValue }
    return ValueTree.stored(ConfigKeys.Entry(value, mark: mark)).kind.rawValue
  }
}
