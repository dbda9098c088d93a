package import ConfigModel

extension KeySpace.Item {
  /// Returns the plaintext of this value, given that of another version with the same secrets.
  ///
  /// - Returns: nil if the secrets can't be told from the text around them.
  package func plaintext(given other: KeySpace.Item, _ bytes: [UInt8]) -> [UInt8]? {
    guard let own: ConfigValue = secret?.value, let known: ConfigValue = other.secret?.value else {
      return nil
    }
    if case .secret = own.content {
      guard case .text(let text) = own.filled(from: known, .text(bytes)) else { return nil }
      return text
    }
    let parsed = ValuePart(KeySpace.Item(value: bytes, origin: origin, form: .json))
    return parsed.json == bytes ? own.filled(from: known, parsed)?.json : nil
  }
}

extension ConfigValue {
  fileprivate func filled(from known: ConfigValue, _ plaintext: ValuePart) -> ValuePart? {
    guard hasSecret else { return ValuePart(self) }
    guard ValuePart(self) != ValuePart(known) else { return plaintext }
    switch (content, known.content, plaintext) {
    case (.secret(let own), .secret(let other), .text(let bytes)):
      return own.text(given: other, bytes).map(ValuePart.text)
    case (.map(let members), .map, .map(let fields)):
      var result: [[UInt8]: ValuePart] = [:]
      for member in members {
        let name: [UInt8] = Array(member.key.utf8)
        result[name] =
          member.value.hasSecret
          ? known[member.key].flatMap { old in
            fields[name].flatMap { member.value.filled(from: old, $0) }
          } : ValuePart(member.value)
      }
      return result.count == members.count ? .map(result) : nil
    case (.sequence(let items), .sequence(let others), .list(let parts)):
      let result: [ValuePart] = zip(items, zip(others, parts)).compactMap {
        $0.filled(from: $1.0, $1.1)
      }
      return result.count == items.count ? .list(result) : nil
    default: return nil
    }
  }
}

extension SecretScalar {
  /// The text before the first secret, the parts from that to the last one, and the text after it.
  private var sections: (head: [UInt8], middle: [String], tail: [UInt8]) {
    let start: Int = parts.firstIndex { $0.use != nil } ?? 0
    let end: Int = parts.lastIndex { $0.use != nil }.map { $0 + 1 } ?? 0
    return (
      parts[..<start].flatMap(\.written.utf8), parts[start..<end].map(\.written),
      parts[end...].flatMap(\.written.utf8)
    )
  }

  fileprivate func text(given other: SecretScalar, _ bytes: [UInt8]) -> [UInt8]? {
    let (own, known) = (sections, other.sections)
    let rest: ArraySlice<UInt8> = bytes.dropFirst(known.head.count)
    guard own.middle == known.middle, bytes.starts(with: known.head),
      rest.suffix(known.tail.count) == known.tail[...]
    else { return nil }
    return own.head + rest.dropLast(known.tail.count) + own.tail
  }
}
