import ConfigModel

extension SourceText {
  /// Returns the place of an event's tag. The event itself begins at its anchor or its tag,
  /// whichever comes first.
  func tagSpan(_ event: YAMLEvent) -> SourceSpan {
    var start = offset(event.start)
    let end = bytes.count
    func skip(while condition: (UInt8) -> Bool) {
      while start < end, condition(bytes[start]) { start += 1 }
    }
    if start < end, bytes[start] == UInt8(ascii: "&") {
      skip { $0 > 0x20 }
      skip { $0 <= 0x20 }
    }
    let first = start
    let isVerbatim = bytes[start...].starts(with: "!<".utf8)
    skip { $0 > 0x20 && (isVerbatim || $0 != UInt8(ascii: ",")) }
    return span(first, start)
  }
}
