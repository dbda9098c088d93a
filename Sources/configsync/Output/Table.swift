import Compiler
import Foundation

/// Limit of a column's width, in characters. A longer cell moves only the rest of its own row.
private let widestColumn = 64

/// Prints rows in columns, each as wide as its widest cell. On a terminal, lines are cut to its
/// width; otherwise they are whole.
///
/// - Parameters:
///   - column: a column whose cells are yellow if the style has colours.
///   - details: for each row, lines that are printed below it as they are.
func printTable(
  _ rows: [[String]], coloring column: Int? = nil, _ style: HumanRenderer.Style = .plain,
  details: [[String]] = []
) {
  var widths: [Int] = []
  for row in rows {
    for (index, cell) in row.enumerated() {
      if index == widths.count { widths.append(0) }
      widths[index] = max(widths[index], min(cell.count, widestColumn))
    }
  }
  let terminal = terminalWidth()
  for (number, row) in rows.enumerated() {
    defer { for line in details.dropFirst(number).first ?? [] { print(line) } }
    let cells = row.enumerated().map { index, cell in
      index == row.count - 1
        ? cell : cell + String(repeating: " ", count: max(0, widths[index] - cell.count))
    }
    let line = cells.joined(separator: "  ")
    let whole = line.prefix(line.count - line.reversed().prefix { $0 == " " }.count)
    let shown = terminal.map { whole.count > $0 ? whole.prefix($0 - 1) + "…" : whole } ?? whole
    guard let column, column < row.count, style == .colored else {
      print(shown)
      continue
    }
    let start = widths[..<column].reduce(0) { $0 + $1 + 2 }
    let end = min(shown.count, start + row[column].count)
    let (before, cell) = (shown.prefix(start), shown.prefix(end).dropFirst(start))
    print("\(before)\(style.yellow(String(cell)))\(shown.dropFirst(end))")
  }
}

/// Prints rows below a line of headers; nothing if there are no rows.
func printTable(
  headers: [String], rows: [[String]], coloring column: Int? = nil,
  style: HumanRenderer.Style = .plain, details: [[String]]
) {
  if !rows.isEmpty {
    printTable([headers] + rows, coloring: column, style, details: [[]] + details)
  }
}

/// Returns the number of characters in a line of standard output; nil if it is no terminal.
private func terminalWidth() -> Int? {
  var size = winsize()
  guard isatty(STDOUT_FILENO) == 1, ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0,
    size.ws_col > 20
  else { return nil }
  return Int(size.ws_col)
}
