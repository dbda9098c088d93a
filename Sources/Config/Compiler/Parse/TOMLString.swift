/// The extent of a string in TOML source, by which scanners skip it.
struct TOMLString {
  /// The bytes between the quotes; escapes are not decoded.
  let content: Range<Int>
  /// The offset after the closing quote. If the string is never closed, the end of its line or of
  /// the file.
  let end: Int
  let isClosed: Bool

  /// - Parameter start: the offset of the opening quote.
  init(at start: Int, in bytes: [UInt8]) {
    let quote = bytes[start]
    let mark = [quote, quote, quote]
    let isLong = bytes[start...].starts(with: mark)
    let first = start + (isLong ? 3 : 1)
    var offset = first
    while offset < bytes.count {
      let byte = bytes[offset]
      if byte == quote, !isLong || bytes[offset...].starts(with: mark) {
        // A long string may end with one or two quotes of its own, before the three that close it.
        let own = isLong ? bytes[(offset + 3)...].prefix(2).prefix { $0 == quote }.count : 0
        content = first..<offset + own
        end = offset + own + (isLong ? 3 : 1)
        isClosed = true
        return
      }
      if byte == UInt8(ascii: "\n"), !isLong { break }
      offset += byte == UInt8(ascii: "\\") && quote == UInt8(ascii: "\"") ? 2 : 1
    }
    end = min(offset, bytes.count)
    content = min(first, end)..<end
    isClosed = false
  }
}
