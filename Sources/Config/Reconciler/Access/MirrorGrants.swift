import RecordModel

/// The permissions on type marks and candidates follow those on other keys.
extension KeySpan {
  /// The same range among the keys of candidates, masked if this one is; nil for a range of reserved keys
  /// or without an end.
  package var ofCandidates: KeySpan? {
    mirrored { bound, key in Array(bound.dropLast(key.count)) + CandidateKeys.change(ofKey: key) }
  }

  package var ofMarks: KeySpan? { isMirror ? nil : mirrored { TypeMark.key(for: $1) } }

  var isMirror: Bool {
    let key: [UInt8] = KeySpan.unmasked(start)
    return key.starts(with: TypeMark.prefix.utf8) || key.starts(with: CandidateKeys.prefix.utf8)
  }

  private func mirrored(by mirror: (_ bound: [UInt8], _ unmasked: [UInt8]) -> [UInt8]) -> KeySpan? {
    guard end != nil, !ReservedKeys.contains(KeySpan.unmasked(start)) else { return nil }
    return KeySpan(
      key: mirror(start, KeySpan.unmasked(start)),
      rangeEnd: wireEnd.isEmpty ? [] : mirror(wireEnd, KeySpan.unmasked(wireEnd)))
  }

  private static func unmasked(_ bound: [UInt8]) -> [UInt8] {
    Array(bound.trimmingPrefix(AccessNames.secretless.utf8))
  }
}

extension [KeySpan: AccessPolicy.Right] {
  /// The ranges of the type marks and candidates of the keys that these permissions may read, in no order.
  var readableMirrors: [KeySpan] {
    filter { $0.value != .write }.keys.flatMap { [$0.ofMarks, $0.ofCandidates] }.compactMap(\.self)
  }
}

extension AccessChange {
  /// True if the change grants or revokes a permission on type marks or candidates.
  var concernsMirrors: Bool {
    switch self {
    case .grant(let range, _, _), .revoke(let range, _): range.isMirror
    default: false
    }
  }
}

extension AccessPlan {
  /// True if the roles only lack their grants on type marks and candidates, as after an upgrade.
  var onlyGrantsMirrors: Bool {
    differences.isEmpty
      && changes.allSatisfy { if case .grant = $0 { $0.concernsMirrors } else { false } }
  }
}
