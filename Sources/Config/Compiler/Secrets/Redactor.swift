import ConfigModel

/// A value that people may see. Only `Redactor` creates one, and all output of values requires one.
package struct VisibleValue: Hashable, Sendable, Codable {
  package let bytes: [UInt8]

  fileprivate init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

  /// Reads a value of a saved plan.
  package init(from decoder: any Decoder) throws { bytes = try [UInt8](from: decoder) }

  package func encode(to encoder: any Encoder) throws { try bytes.encode(to: encoder) }
}

/// The one place that decides which values are hidden. Callers supply only what they know about them.
package struct Redactor {
  package enum Value: Hashable, Sendable {
    case plain([UInt8])
    /// A compiled value, which has a placeholder for each of its secrets.
    case masked([UInt8])
    /// Plaintext in Git that should have been encrypted.
    case exposed([UInt8])
    case encrypted

    /// The bytes of a value without any secret.
    fileprivate var plaintext: [UInt8]? {
      switch self {
      case .plain(let bytes), .exposed(let bytes): bytes
      case .masked(let bytes):
        SourceText.contains(Array(Plaintext.redacted.utf8), in: bytes) ? nil : bytes
      case .encrypted: nil
      }
    }

    /// Reads a value that a store has returned without its secret.
    package init(stored bytes: [UInt8]) {
      self = bytes.elementsEqual(Plaintext.redacted.utf8) ? .encrypted : .plain(bytes)
    }
  }

  /// Some versions of one key, oldest first; nil where it has no value.
  package typealias Versions = (key: [UInt8], values: [Value?])

  /// The length from which a hidden value is also looked for inside other values.
  private static let distinctiveBytes: Int = 8
  /// The most pairs of values that are compared for that. Beyond it, only equal copies are found.
  private static let comparisons: Int = 1_000_000

  private let isSecret: ([UInt8]) -> Bool

  /// - Parameter isSecret: returns true for a key that has, or has had, a secret that a plain value could reveal.
  package init(isSecret: @escaping ([UInt8]) -> Bool = { _ in false }) { self.isSecret = isSecret }

  /// The relation between the values of a key.
  package enum Relation: Sendable {
    /// Each value has replaced the one before it.
    case successive
    /// The values exist side by side, as in two environments.
    case parallel
  }

  /// Hides secrets, plaintext that was encrypted later, and copies of both.
  package func redact(_ keys: [Versions], as relation: Relation = .successive) -> [[VisibleValue?]]
  {
    var hidden: Set<[UInt8]> = []
    // A key that is removed while a secret appears in its folder, or under its name, has probably become that secret.
    let sealed: [[UInt8]] = keys.filter {
      relation == .successive && $0.values.first == .some(nil)
        && $0.values.last?.map { $0.plaintext == nil } == true
    }.map(\.key)
    let names = Set(sealed.map(Self.name))
    let folders = Set(sealed.map(Self.folder))
    let judged: [[Value?]] = keys.map { key, values in
      if !sealed.isEmpty, values.count == 2, values[1] == nil, let bytes = values[0]?.plaintext,
        names.contains(Self.name(of: key)) || folders.contains(Self.folder(of: key))
      {
        hidden.insert(bytes)
        return [.exposed(bytes), nil]
      }
      let end: Int = isSecret(key) ? values.count : values.lastIndex(of: .encrypted) ?? 0
      return values.enumerated().map { index, value in
        if case .exposed(let bytes) = value { hidden.insert(bytes) }
        guard case .plain(let bytes) = value, index < end else { return value }
        hidden.insert(bytes)
        return .encrypted
      }
    }
    hidden = hidden.filter { $0.count >= Self.distinctiveBytes }
    let sought: Set<[UInt8]> = hidden.count * keys.count <= Self.comparisons ? hidden : []
    func visible(_ value: Value) -> VisibleValue {
      switch value {
      case .encrypted: return VisibleValue(Plaintext.redacted.utf8)
      case .plain(let bytes), .masked(let bytes):
        if !hidden.contains(bytes), !sought.contains(where: { SourceText.contains($0, in: bytes) })
        {
          return VisibleValue(bytes)
        }
        fallthrough
      case .exposed: return VisibleValue("(plaintext, hidden)".utf8)
      }
    }
    return judged.map { $0.map { $0.map(visible) } }
  }

  private static func folder(of key: [UInt8]) -> ArraySlice<UInt8> {
    key[..<(key.lastIndex(of: UInt8(ascii: "/")) ?? 0)]
  }

  /// Returns the last segment of a key, without a suffix such as `.enc`.
  private static func name(of key: [UInt8]) -> [ExactText?] {
    Declassification.comparable(
      String(decoding: key.split(separator: UInt8(ascii: "/")).last ?? [], as: UTF8.self))
  }
}
