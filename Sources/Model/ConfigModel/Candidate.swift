// A candidate is stored beside the live keys:
//
//     .candidate:/production/api/replicas    a changed key: a tag byte, then the value
//     .candidate:/production/api/codes//     the changed type mark of the folder /production/api/codes/
//     .candidate:/production/api/            the selection for the consumers of this prefix, as JSON
//
// The tag is `-` for a deletion, `+` for a value without a type mark, and otherwise a letter for the mark.

/// The keys under which a rollout's candidate is stored.
package enum CandidateKeys {
  /// The start of every key of a candidate.
  package static let prefix: String = ".candidate:"

  /// Returns the key of the change to a live key.
  package static func change(ofKey key: [UInt8]) -> [UInt8] { Array(prefix.utf8) + key }

  /// Returns the key of the change to the type mark of a folder, which ends in a slash.
  package static func change(ofFolder folder: [UInt8]) -> [UInt8] {
    Array(prefix.utf8) + folder + [UInt8(ascii: "/")]
  }

  /// Returns the key of the selection for the consumers of a folder, which ends in a slash.
  package static func selection(for folder: String) -> [UInt8] { Array((prefix + folder).utf8) }
}

/// The meaning of a key of a candidate.
package enum CandidateKey: Hashable, Sendable {
  case change(key: [UInt8])
  case folderMark(folder: [UInt8])
  case selection(folder: [UInt8])

  /// Reads a key of the store; nil if it does not belong to a candidate.
  package init?(_ key: [UInt8]) {
    guard key.starts(with: CandidateKeys.prefix.utf8) else { return nil }
    let rest: [UInt8] = Array(key.dropFirst(CandidateKeys.prefix.utf8.count))
    if rest.suffix(2).elementsEqual("//".utf8) {
      self = .folderMark(folder: rest.dropLast())
    } else if rest.isEmpty || rest.last == UInt8(ascii: "/") {
      self = .selection(folder: rest)
    } else {
      self = .change(key: rest)
    }
  }
}

/// The change that a candidate makes to one key, or to the type mark of a folder.
package enum CandidateChange: Hashable, Sendable {
  case put([UInt8], mark: TypeMark?)
  case delete

  /// The value in the store.
  package var stored: [UInt8] {
    switch self {
    case .put(let value, let mark): [CandidateChange.tag(for: mark)] + value
    case .delete: [UInt8(ascii: "-")]
    }
  }

  /// Reads a stored value; nil if this version does not know its tag.
  package init?(stored bytes: [UInt8]) {
    if bytes == CandidateChange.delete.stored {
      self = .delete
      return
    }
    let marks: [TypeMark?] = [nil] + TypeMark.allCases
    guard let index = marks.firstIndex(where: { CandidateChange.tag(for: $0) == bytes.first })
    else {
      return nil
    }
    self = .put(Array(bytes.dropFirst()), mark: marks[index])
  }

  /// Returns the byte that precedes a value with this type mark.
  package static func tag(for mark: TypeMark?) -> UInt8 {
    switch mark {
    case nil: UInt8(ascii: "+")
    case .string: UInt8(ascii: "s")
    case .number: UInt8(ascii: "n")
    case .boolean: UInt8(ascii: "b")
    case .json: UInt8(ascii: "j")
    case .null: UInt8(ascii: "z")
    case .map: UInt8(ascii: "m")
    }
  }
}
