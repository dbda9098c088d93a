import ConfigModel

extension SourceText {
  /// The position at which each of libyaml's lines starts; nil if only line feeds end them, as they do
  /// the lines of this type.
  var yamlLineStarts: [SourcePosition]? {
    guard SourceText.lineEnds.dropFirst().contains(where: { SourceText.contains($0, in: bytes) })
    else { return nil }
    var starts: [SourcePosition] = [.start]
    for offset in bytes.indices where !(0x20..<0xc2).contains(bytes[offset]) {
      guard !bytes[offset...].starts(with: "\r\n".utf8),
        let end: [UInt8] = SourceText.lineEnds.first(where: bytes[offset...].starts)
      else { continue }
      starts.append(position(offset + end.count))
    }
    return starts.last?.line == starts.count ? nil : starts
  }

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
