import RecordModel

extension KeySpan {
  /// The same range among the keys of candidates, masked if this one is; nil for a range of reserved keys
  /// or without an end.
  package var ofCandidates: KeySpan? {
    guard end != nil, !ReservedKeys.contains(KeySpan.unmasked(start)) else { return nil }
    func mirrored(_ bound: [UInt8]) -> [UInt8] {
      let key: [UInt8] = KeySpan.unmasked(bound)
      return Array(bound.dropLast(key.count)) + CandidateKeys.change(ofKey: key)
    }
    return KeySpan(key: mirrored(start), rangeEnd: wireEnd.isEmpty ? [] : mirrored(wireEnd))
  }

  /// True for a range of type marks or candidates, whose permissions follow those on other keys.
  var isMirror: Bool {
    let key: [UInt8] = KeySpan.unmasked(start)
    return key.starts(with: TypeMark.prefix.utf8) || key.starts(with: CandidateKeys.prefix.utf8)
  }

  private static func unmasked(_ bound: [UInt8]) -> [UInt8] {
    Array(bound.trimmingPrefix(AccessNames.secretless.utf8))
  }
}

extension [KeySpan: AccessPolicy.Right] {
  /// The ranges of the type marks and candidates of the keys that these permissions may read, in no order.
  var readableMirrors: [KeySpan] {
    readableMarks + compactMap { $0.value == .write ? nil : $0.key.ofCandidates }
  }
}
